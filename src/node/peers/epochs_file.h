/* SPDX-License-Identifier: Apache-2.0 */
/* epochs_file.h: the file in a node's home that proves the keys of its peers in a later epoch. */
#ifndef CR_NODE_PEERS_EPOCHS_FILE_H
#define CR_NODE_PEERS_EPOCHS_FILE_H

#include "audit/epoch_chain.h"
#include "json/stream.h"

#define CR_EPOCHS_FILE "epochs.json"

/* Too large for the stack. */
struct cr_epochs_file {
    struct cr_epoch_chain chain; /* at the last epoch that the file proves */
    struct cr_epoch_proof proof;
    char why[CR_JSON_WHY_BYTES];
};

/* Verifies each certificate. False: out->why explains it. */
bool cr_epochs_file_read(const char *path, const struct cr_genesis *genesis,
                         struct cr_epochs_file *out);
/* The same for an open file, which it closes. */
bool cr_epochs_file_read_from(FILE *file, const struct cr_genesis *genesis,
                              struct cr_epochs_file *out);

#endif
