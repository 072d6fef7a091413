#!/bin/bash
# OpenTofu with the configuration of doc/guides/opentofu.md: an encrypted state and plan, a rotation, and the loss of
# the node in use, and keys of the Vault provider.
client_package=opentofu=1.11.5
client_plugin=terraform-provider-vault=5.9.0
client_settings=('  allow_deletion: true')
# shellcheck source=tests/gateway/client.sh
. "${top_srcdir:-$(dirname "$0")/../..}/tests/gateway/client.sh"

applies() { # TEXT
    tofu apply -no-color -auto-approve -var "secret=$1" && has "$1"
}

has() { # TEXT
    [ "$(tofu output -raw secret)" = "$1" ]
}

round() {
    applies "text-$RANDOM"
}

# The state has the wrapped data key in Base64, within JSON in Base64.
state_has_version() { # VERSION
    python3 -c 'import base64, json
for meta in json.load(open("terraform.tfstate"))["meta"].values():
    print(base64.b64decode(json.loads(base64.b64decode(meta))["ciphertext"]).decode())' | grep "^vault:v$1:"
}

client_prepare tofu
guide_open doc/guides/opentofu.md
guide_text key_provider "https://gw1.example:8200=$VAULT_ADDR" >encryption.tf
cat >main.tf <<'END'
variable "secret" { default = "open-sesame" }
resource "terraform_data" "kept" { input = var.secret }
output "secret" { value = terraform_data.kept.output }
END
run client_changes client_does 'key generate'

check "OpenTofu accepts the configuration" client_does 'tofu init'
check "a user of cu writes a plan" client_does 'tofu plan'
check "which is encrypted" grep -q encrypted_data next.plan
check "and applies it" client_does 'tofu apply next.plan'
check "the state's data key is under the first version" state_has_version 1
check "the state does not show the secret" not grep -q open-sesame terraform.tfstate
check "OpenTofu reads it" has open-sesame
check_refused "but not with a wrong token" 1 'invalid token' env VAULT_TOKEN=wrong tofu output -no-color

cp terraform.tfstate old.tfstate
run client_changes client_does 'key rotate'
check "it reads the state after a rotation" has open-sesame
check "and writes it again without a change of resources" client_does 'tofu apply -refresh-only' -auto-approve
check "under the second version" state_has_version 2
run client_changes gateway_answers 200 . keeper POST transit/keys/tofu/config '{"min_decryption_version": 2}'
check "the state no longer needs the first version" has open-sesame
check_refused "an old copy does" 1 'version 1 is too old' tofu output -no-color -state=old.tfstate

check "OpenTofu goes on while the node in use is killed" client_outlives round

mkdir keys
guide_text skip_child_token "https://gw1.example:8200=$VAULT_ADDR" >keys/main.tf
# OpenTofu would look for the provider under the name of its own registry.
printf '%s\n' 'terraform {' 'required_providers {' 'vault = { source = "registry.terraform.io/hashicorp/vault" }' '}' '}' >keys/source.tf
manages() { # COMMAND
    client_changes tofu -chdir=keys "$1" -no-color -auto-approve
}
run tofu -chdir=keys init -no-color -plugin-dir="$conda/${client_plugin%%=*}/plugins"
run guide officer 'trash keep'
run nodes_catch_up alpha beta
check "the Vault provider makes a key" manages apply
check "which encrypts" gateway_answers 200 vault:v1: app POST transit/encrypt/orders '{"plaintext": ""}'
check "and needs no further change" client_changes tofu -chdir=keys plan -no-color -detailed-exitcode
guide_check_keys doc/guides/opentofu.md
check "the provider destroys it" manages destroy
check "and it is gone" gateway_answers 404 errors app GET transit/keys/orders
client_finish
