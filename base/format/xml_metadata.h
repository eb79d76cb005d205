/* Parses the metadata of OCF agents and fence agents, which have one schema.
 *
 * Pacemaker also reads metadata that is not well-formed, so agents print such. That text is
 * repaired, and after each remaining error the parser restarts at the next tag of the schema. No
 * I/O. */
#ifndef HOLDFAST_BASE_FORMAT_XML_METADATA_H
#define HOLDFAST_BASE_FORMAT_XML_METADATA_H

#include "base/format/xml.h"

struct xml_metadata_options {
    unsigned depth_max; /* Deeper nesting counts as an error. 0: no limit. */
    /* Keep the quoted attributes of malformed start tags. If a tag is not one of the schema, its
     * element is named "". */
    bool salvages_tags;
};

/* Parse agent metadata, which may be malformed, into the empty `document`. Where parsing resumes
 * after an error, the element keeps its depth in the schema: its parent is its <parameter>, or else
 * a placeholder element named "". Returns false if the parser gave up after too many errors. */
bool xml_parse_metadata(struct xml *document, const char *text, size_t len,
                        struct xml_metadata_options options);

#endif
