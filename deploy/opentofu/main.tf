# Renders user data that enrols machines with a Drover coordinator, and optionally applies a cluster spec once
# they have enrolled. It needs no provider. It doesn't detect drift, and destroying it doesn't delete the cluster.

terraform {
  required_version = ">= 1.6"
}

variable "join_command" {
  description = "The output of `drover join-command --quiet`. It is stored in the state of whatever uses user_data."
  type        = string
  sensitive   = true

  validation {
    condition     = can(regex("^[^\\n]* drvj1_[^\\n]* --key drvk1_[^\\n]*$", trimspace(var.join_command)))
    error_message = "Pass the whole line that `drover join-command --quiet` prints, and nothing else."
  }
}

variable "spec_file" {
  description = "A cluster spec to apply, without review, whenever it, a file that it names, or `hosts` changes. Needs drover and jq on this machine."
  type        = string
  default     = null
}

variable "hosts" {
  description = "The hostnames to wait for before the spec is applied. Take them from your machines' resources. A host that leaves this list is removed from the cluster and from Drover."
  type        = list(string)
  default     = []
}

variable "discard_claims" {
  description = "Claims, as NAMESPACE/NAME, whose data is deleted with a host or an add-on that leaves. Other volumes are moved, or the apply fails. Pass it with -var for one apply."
  type        = list(string)
  default     = []
}

variable "wait_seconds" {
  description = "How long to wait for the hosts."
  type        = number
  default     = 900
}

locals {
  spec = try(yamldecode(file(var.spec_file)), null)

  # The fields that can name a file. One entry may be written without its list.
  file_fields = { addons = ["manifest", "values", "ca"], files = ["from"] }
  file_names = flatten([
    for section, fields in local.file_fields : [
      for entry in try(flatten([local.spec[section]]), []) : [
        for field in fields : try([tostring(entry[field])], [])
      ]
    ]
  ])

  # A field with inline content has no hash of its own, because it is part of the spec.
  file_hashes = [
    for name in local.file_names :
    try(filesha256(startswith(name, "/") ? name : "${dirname(var.spec_file)}/${name}"), "")
  ]
}

# Its ID labels the hosts of this module, so that a later apply knows which ones have left the list.
resource "terraform_data" "owner" {
  count = var.spec_file == null ? 0 : 1
}

resource "terraform_data" "cluster" {
  count = var.spec_file == null ? 0 : 1

  # Drover reads more than OpenTofu does, such as a code fence. Such a spec is applied every time.
  triggers_replace = [filesha256(var.spec_file), local.spec == null ? [plantimestamp()] : local.file_hashes, var.hosts]

  # OpenTofu passes this on to the machines. It then destroys one only after the script below has succeeded.
  lifecycle {
    create_before_destroy = true
  }

  provisioner "local-exec" {
    interpreter = ["sh"]
    command     = "${path.module}/apply-spec.sh"
    environment = {
      SPEC_FILE      = var.spec_file
      HOSTS          = join(" ", var.hosts)
      OWNER          = terraform_data.owner[0].id
      WAIT_SECONDS   = var.wait_seconds
      DISCARD_CLAIMS = join(",", var.discard_claims)
    }
  }
}

output "user_data" {
  description = "cloud-init user data for each machine."
  sensitive   = true
  value = "#cloud-config\n${yamlencode({
    write_files = [{
      path        = "/var/lib/cloud/scripts/per-boot/drover-join.sh"
      permissions = "0700"
      content     = "#!/bin/sh\n${trimspace(var.join_command)} && rm \"$0\"\n"
    }]
  })}"
}
