import { Option } from 'commander'
import { AgeRecipientSchema } from '@drover/protocol/backups'
import { createRecoveryKey, RECOVERY_KEY_FILE_OPTION } from '../../actions/create-recovery-key.ts'
import { CliError } from '../../cli-error.ts'
import type { CliCommand } from '../../command.ts'
import type { Io } from '../../io.ts'
import { renderTable } from '../../render/text/columns.ts'
import { formatAge } from '../../render/text/units.ts'
import { sanitizeLine } from '../../sanitize-text.ts'
import { printResult } from '../../output.ts'

/** The error doesn't repeat the argument, which may be a secret key pasted by mistake. */
const recipientArgument = (text: string): string => {
  if (AgeRecipientSchema.safeParse(text).success) return text
  throw new CliError(2, "that isn't the public half of an age key, which starts with age1", {
    remedy: 'Print it with: age-keygen -y KEY-FILE',
  })
}

const listKeys = async (io: Io): Promise<void> => {
  const keys = await io.client().call('recovery-key.list')

  if (keys.length === 0)
    return printResult(io, keys, 'There is no recovery key. Create one with: drover backup key create\n')
  const rows = keys.map(({ recipient, addedAt, by }) => [
    recipient,
    formatAge(io.now(), addedAt),
    sanitizeLine(by),
  ])
  printResult(io, keys, renderTable(['PUBLIC KEY', 'AGE', 'ADDED BY'], rows))
}

/** `drover backup key create|add|list|remove` */
export const backupKey: CliCommand = (key, io) => {
  key
    .description('manage the recovery keys, which open every backup')
    .addHelpText('after', '\nExample: drover backup key list')
  key
    .command('create')
    .description('create a recovery key and show it once')
    .option(...RECOVERY_KEY_FILE_OPTION)
    .addHelpText('after', '\nExample: drover backup key create --recovery-key-file recovery-key.txt')
    .action((options: { recoveryKeyFile?: string }) =>
      createRecoveryKey(io, io.client(), options.recoveryKeyFile),
    )
  key
    .command('add')
    .description('add your own age key as a recovery key')
    .argument('<public-key>', 'its public half: age1…', recipientArgument)
    .addHelpText('after', '\nExample: drover backup key add PUBLIC-KEY')
    .action(async (recipient: string) => {
      await io.client().call('recovery-key.add', { params: { recipient } })
      printResult(
        io,
        { recipient, coordinatorKey: io.profile().key },
        `New backups are now encrypted to this key, and existing ones follow in the background.\nKeep the coordinator's public key with it, because a recovery checks backups against that:\n# coordinator: ${io.profile().key}\n`,
      )
    })
  key
    .command('list')
    .description('list the public halves of the recovery keys')
    .addOption(
      new Option('-o, --output <format>', 'output format').choices(['table', 'json']).default('table'),
    )
    .addHelpText('after', '\nExample: drover backup key list')
    .action(() => listKeys(io))
  key
    .command('remove')
    .description('stop encrypting new backups to a recovery key')
    .argument('<public-key>', 'its public half: age1…', recipientArgument)
    .addHelpText('after', '\nExample: drover backup key remove PUBLIC-KEY')
    .action(async (recipient: string) => {
      await io.client().call('recovery-key.remove', { params: { recipient } })
      printResult(
        io,
        { recipient },
        'New backups are no longer encrypted to this key. It still opens the existing ones.\n',
      )
    })
}
