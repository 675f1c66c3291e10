# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: creto
description: The node of a member of a Creto network, or a whole network for a trial
version: 0.6.0
