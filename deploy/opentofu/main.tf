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
  description = "A cluster spec to apply, without review, whenever it or `hosts` changes. Needs drover and jq on this machine."
  type        = string
  default     = null
}

variable "hosts" {
  description = "The hostnames to wait for before the spec is applied. Take them from your machines' resources."
  type        = list(string)
  default     = []
}

variable "wait_seconds" {
  description = "How long to wait for the hosts."
  type        = number
  default     = 900
}

resource "terraform_data" "cluster" {
  count            = var.spec_file == null ? 0 : 1
  triggers_replace = [filesha256(var.spec_file), var.hosts]

  provisioner "local-exec" {
    interpreter = ["sh"]
    command     = "${path.module}/apply-spec.sh"
    environment = {
      SPEC_FILE    = var.spec_file
      HOSTS        = join(" ", var.hosts)
      WAIT_SECONDS = var.wait_seconds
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
