/* SPDX-License-Identifier: Apache-2.0 */
/* epochs_internal.h: the same calls on another disk. */
#ifndef CR_STORE_EPOCHS_INTERNAL_H
#define CR_STORE_EPOCHS_INTERNAL_H

#include "store/epochs.h"
#include "store/epochs_places.h"

CR_MUST_CHECK enum cr_err cr_epochs_open_with(const struct cr_files *io, const char *certs_path,
                                              const char *vote_path, struct cr_epochs **out,
                                              struct cr_store_failure *failure);
CR_MUST_CHECK enum cr_err cr_epochs_survey_with(const struct cr_files *io, const char *path,
                                                cr_epochs_visit *visit, void *context,
                                                struct cr_epochs_survey *out,
                                                struct cr_store_failure *failure);
CR_MUST_CHECK enum cr_err cr_epochs_read_vote_with(const struct cr_files *io, const char *vote_path,
                                                   uint64_t *epoch,
                                                   struct cr_store_failure *failure);
/* Gives the intact records of an open file, with their heads, until `each` returns false. Any
 * sequence of them is a valid file. CR_ERR_FULL, CR_ERR_IO: errno says why. */
typedef bool cr_epochs_each(void *context, const uint8_t *record, size_t count);
CR_MUST_CHECK enum cr_err cr_epochs_each_record(const struct cr_files *io, int fd,
                                                cr_epochs_each *each, void *context);
/* The same from this offset on. *at is the offset of the record during each call. */
CR_MUST_CHECK enum cr_err cr_epochs_each_record_from(const struct cr_files *io, int fd,
                                                     uint64_t *at, cr_epochs_each *each,
                                                     void *context);
enum cr_epochs_kind cr_epochs_record_kind(const uint8_t *record);
/* Of such a record. False: it has no certificate, but a key or a vote that was kept. */
bool cr_epochs_record_cert(const uint8_t *record, size_t count, struct cr_epoch_cert *out);

#endif
