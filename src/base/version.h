/* Tells which build this is, as `quadhsm --version`, the nodes and the packages say it. */
#ifndef QH_BASE_VERSION_H
#define QH_BASE_VERSION_H

/* The release, and for a build from a git checkout the date and the hash of its commit:
 * "0.2.0+git20261220011900.e8fe5ac0". At most VERSION_LENGTH_MAX characters, all printable.
 * Owns: static storage. Thread: any. */
const char *version_text(void);

#endif
