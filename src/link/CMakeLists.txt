# SPDX-License-Identifier: Apache-2.0
cr_layer(link USES client)
