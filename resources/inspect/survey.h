/* `holdfast-monitor describe-files` and `compare-files` tell whether a standby has what a service
 * really uses on its owner. They are processes of their own, because storage may hang.
 *
 * Both read one MessagePack map from standard input:
 *
 *   dir        the directory of the records, DATA/observed
 *   key        a number that is equal on all nodes of the cluster; it salts the hashes
 *   keep       optional: delete the files in `dir` of all resources but those with these ids
 *   resources  an array of maps:
 *     id, name, type, group, owner      the resource, its group, and the group's owner
 *     mounts, has_maker, follows_group  as in resources/driver/standby_question.h
 *     may_differ, may_be_missing        the paths that an operator has accepted
 *     floating_addresses  the addresses that move with a group
 *     command             describe-files: the texts of the properties, such as CommandLine
 *     group_started_ms    describe-files: the wall time at which its first provider was started
 *     volumes             describe-files: a container's Volumes, which stand in for a record
 *     same_files          describe-files: its SameFiles
 *     unobserved          describe-files: why there is no record. Then unobserved.h stands in, and
 *                         also gets `user`, `unit` and `directory`
 *     known_digest        describe-files: the digest of the specification that the caller has
 *     specification       compare-files: replaces the stored one
 *
 * They print one map for each resource as soon as it is done:
 *
 *   id
 *   digest         of the specification; 0 if there is no record, or no stored specification
 *   specification  describe-files, unless `digest` is `known_digest`: bytes for compare-files
 *   taken_ms       the wall time of the record
 *   gap            a clause that says what could not be seen or compared, or ""
 *   files, directories, ports  how many were described or compared
 *   client_ports   describe-files: the TCP ports on which other machines may reach the service
 *   findings       an array of {kind, topic, path, text, remedy}, the most telling of each kind
 * first
 *
 * describe-files also stores the specification, for the time when its node is a standby.
 *
 * Only compare-files has findings. The topic is "files", "writes", "mounts", "ports" or, for
 * SameFiles, "same". The kind is "unfit" if a start would probably fail, and otherwise "differs".
 * A text is a clause that quotes no contents or hashes.
 * A remedy says what to do on the standby, or is "". */
#ifndef HOLDFAST_RESOURCES_INSPECT_SURVEY_H
#define HOLDFAST_RESOURCES_INSPECT_SURVEY_H

enum { SPECIFICATION_BYTES_MAX = 512 << 10, FINDINGS_OF_KIND_MAX = 8 };

/* The verbs return the exit status: 0, or 2 if the input is malformed. */
int describe_files_main(void);
int compare_files_main(void);

#endif
