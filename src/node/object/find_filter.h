/* Decides which of the objects that match a search its caller gets, by the role and the rights.
 *
 * A search for a label or a CKA_ID gets only the objects that wire/key_reach.h takes. It therefore
 * begins with a survey of its matches. If no object nearby has the whole label FOLDER/LABEL, the
 * search is for LABEL in that folder.
 *
 * A list only omits what a limited user may not see. But a program that looks for one key and finds
 * none makes a new one. Such a search is therefore refused if it has met only forbidden keys.
 * Thread: any. */
#ifndef QH_NODE_OBJECT_FIND_FILTER_H
#define QH_NODE_OBJECT_FIND_FILTER_H

#include "base/explain.h"
#include "node/request/limited.h"
#include "node/view/view.h"
#include "wire/key_reach.h"

/* Zeroed at first, and kept over the slices of one page. */
struct find_filter {
    const struct request *request;
    const struct key_rights *rights; /* these two are valid for one slice */
    struct attributes template;
    bool own_folder; /* the template had an empty folder */
    bool has_shown;  /* an object that needs a right */
    bool has_shared; /* The survey has met a certificate or a data object that needs none. */
    bool is_surveyed;
    bool is_spelled; /* the label is FOLDER/LABEL */
    struct key_reach reach;
    char refusal[EXPLAIN_ROOM];
};

/* Limit @query, whose template has its list in @room. An empty folder in it stands for the caller's
 * own folder, which most callers lack. Call this for each slice, inside view_enter(). If
 * filter->is_surveyed is false afterwards, the survey needs a patient query. Errors: QH_ENOMEM. */
QH_RESULT find_filter_attach(struct find_filter *filter, const struct request *request,
                             struct attribute room[ATTRIBUTES_MAX], struct view_query *query);
/* Call this if the page is the whole result. Errors: QH_EPOLICY, with *ret_detail. */
QH_RESULT find_filter_check(const struct find_filter *filter, const char **ret_detail);

/* An auditor lists private keys and their names, but no other private data object. */
bool find_filter_shows_auditor(const struct object *object);
/* Is the forbidden @object in another team's folder, so that it must not make a search fail? That
 * is so if the user has a place of its own for the text. */
bool find_filter_is_foreign(const struct key_rights *rights, const struct object *object,
                            bool by_name);

#endif
