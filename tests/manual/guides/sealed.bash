# SPDX-License-Identifier: Apache-2.0
echo 'a contract' >contract.pdf
found && register anna ben cleo && creto seal key ben.age --key ben.key && creto seal key cleo.age --key cleo.key
