/* Where in a document expat has stopped, for the programs that read XML. */
#ifndef HOLDFAST_BASE_FORMAT_XML_LINE_H
#define HOLDFAST_BASE_FORMAT_XML_LINE_H

#include <expat.h>

/* Get the number of the parser's current line. expat 2.9 has a new function for that, and
 * deprecates the old one. */
static inline unsigned long long xml_line(XML_Parser parser)
{
#if XML_MAJOR_VERSION > 2 || (XML_MAJOR_VERSION == 2 && XML_MINOR_VERSION >= 9)
    return XML_GetCurrentLineNumber64(parser);
#else
    return XML_GetCurrentLineNumber(parser);
#endif
}

#endif
