# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: creto
description: Validators of a Creto network
version: 0.3.0
