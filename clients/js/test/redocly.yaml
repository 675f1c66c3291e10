# SPDX-License-Identifier: Apache-2.0
extends: [recommended-strict]
