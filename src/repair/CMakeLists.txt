# SPDX-License-Identifier: Apache-2.0
cr_layer(repair
    SOURCES abandon.c aside.c authorship.c backup_manifest.c findings.c holdings.c job.c key_copies.c
        key_file.c last_copy.c last_signed.c overlay.c rescue.c state_overlay.c downgrade.c
        losses.c members.c missing.c old_keys.c plan.c reach.c repair.c replay.c stopped.c take_back.c
    TESTS backup_manifest_test.c key_copies_test.c losses_test.c overlay_test.c repair_test.c
    USES base crypto wire ledger os json store config node
    LIBS cr_dep_jansson)
