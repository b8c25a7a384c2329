import type { CliCommand } from '../command.ts'
import { LISTS } from '../lists/index.ts'
import { addListCommand } from '../lists/list-command.ts'
import { backupDownload } from './backup-download.ts'
import { backupHosts } from './backup-hosts.ts'
import { backupKey } from './backup-key.ts'
import { backupPrune } from './backup-prune.ts'
import { backupTarget } from './backup-target.ts'
import { backupVerify } from './backup-verify.ts'

/** Each registers itself with the `backup` command, as a top-level command does with the program. */
const SUBCOMMANDS: readonly CliCommand[] = [
  backupKey,
  backupTarget,
  backupHosts,
  backupVerify,
  backupPrune,
  backupDownload,
]

/** `drover backup SUB` */
export const backup: CliCommand = (program, io) => {
  const group = program
    .command('backup')
    .description('manage backups and the keys that open them')
    .addHelpText('after', '\nExample: drover backup verify home')
  addListCommand(group, io, { list: LISTS.backups, description: 'list the backups, and where they are' })
  for (const register of SUBCOMMANDS) register(group, io)
}
