/* Uses a key on more data than one request can carry. The data is sent in parts to the node that
 * answered the first part. If this node dies or forgets the use, everything is sent again to
 * another node. */
#ifndef QH_CLIENT_API_USE_STREAM_H
#define QH_CLIENT_API_USE_STREAM_H

#include <stdint.h>

#include "client/api/use_source.h"
#include "client/core/output.h"
#include "client/quadhsm.h"

/* @use is complete and contains all the data, or only its size if @source has a function that reads
 * it. @revision is the key's. @output may be the same memory as the data, or NULL if there is no
 * output. Each part has the handle's timeout.
 * Errors: those of the use, those of client_call(), QH_EUNSUPPORTED with a detail if no node can do
 *   this. */
QH_RESULT use_stream(struct quadhsm_token *token, const Quadhsm__Use *use,
                     const struct use_source *source, uint64_t revision,
                     const struct output *output);

#endif
