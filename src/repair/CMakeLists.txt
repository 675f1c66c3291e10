# SPDX-License-Identifier: Apache-2.0
cr_layer(repair USES node)
