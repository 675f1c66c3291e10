# SPDX-License-Identifier: Apache-2.0
cr_layer(peer
    SOURCES breaker.c budget.c clocks.c degraded.c detector.c inflow.c may_stop.c peer_score.c peers.c requests.c
        roll_call.c timeouts.c traffic.c
    TESTS breaker_test.c budget_test.c clocks_test.c degraded_test.c detector_test.c peer_score_test.c
        inflow_test.c may_stop_test.c peers_test.c timeouts_test.c
    USES base)
