import type { CliCommand } from '../../command.ts'
import { LISTS } from '../../lists/index.ts'
import { listCommand } from '../../lists/print-list.ts'
import { backupCreate } from './backup-create.ts'
import { backupDownload } from './backup-download.ts'
import { backupHosts } from './backup-hosts.ts'
import { backupKey } from './backup-key.ts'
import { backupPrune } from './backup-prune.ts'
import { backupTarget } from './backup-target.ts'
import { backupVerify } from './backup-verify.ts'

const SUBCOMMANDS: Readonly<Record<string, CliCommand>> = {
  create: backupCreate,
  key: backupKey,
  target: backupTarget,
  hosts: backupHosts,
  verify: backupVerify,
  prune: backupPrune,
  download: backupDownload,
}

/** `drover backup SUB` */
export const backup: CliCommand = (group, io) => {
  group
    .description('create and manage backups, and the keys that open them')
    .addHelpText('after', '\nExample: drover backup create home && drover backup verify home')
  listCommand(LISTS.backups)(group.command('list').description('list the backups, and where they are'), io)
  for (const [name, define] of Object.entries(SUBCOMMANDS)) define(group.command(name), io)
}
