import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ARCHIVE_SUFFIX, MANIFEST_SUFFIX } from '@drover/protocol/backups'
import { formatSize } from '@drover/protocol/summary'
import { refuseExistingFile, saveDownload } from '../../actions/save-download.ts'
import { withFetchedBackup } from '../../actions/wait-for-fetch.ts'
import { CliError, fileErrorText } from '../../cli-error.ts'
import type { CliCommand } from '../../command.ts'
import { snapshotArgument } from '../../input/arguments.ts'
import { addClusterArgument } from '../../input/cluster-argument.ts'
import { printResult } from '../../output.ts'

const cannotWrite = (path: string) => (error: NodeJS.ErrnoException) => {
  throw new CliError(2, `can't write ${path}: ${fileErrorText(error)}`)
}

/** `drover backup download [CLUSTER] NAME --to DIR` */
export const backupDownload: CliCommand = (command, io) => {
  addClusterArgument(command, io, (operands) => operands.length === 1)
    .description('download a backup as it is stored: an age-encrypted tar and its signed manifest')
    .argument('<name>', 'name of the snapshot', snapshotArgument)
    .requiredOption('--to <folder>', 'the folder for the two files')
    .addHelpText('after', '\nExample: drover backup download home before-upgrade --to backups')
    .action(async (cluster: string, name: string, { to }: { to: string }) => {
      const params = { name: cluster, snapshot: name }
      const { id, bytes, sha256, recipients, text } = await withFetchedBackup(io, cluster, () =>
        io.client().call('archive.manifest', { params }),
      )
      const archive = join(to, id + ARCHIVE_SUFFIX)
      const manifest = join(to, id + MANIFEST_SUFFIX)
      await mkdir(to, { recursive: true }).catch(cannotWrite(to))
      for (const file of [archive, manifest]) await refuseExistingFile(file)
      await saveDownload(() => io.client().open('archive.download', { params }), archive, {
        what: `snapshot ${name}`,
        bytes,
        sha256,
      })
      await writeFile(manifest, text, { flag: 'wx', mode: 0o600, flush: true }).catch(cannotWrite(manifest))
      const next =
        recipients.length === 0
          ? 'Only the coordinator can open it. Run drover backup key create, then download it again.'
          : `To open it: age -d -i KEY-FILE ${archive} | tar x`
      printResult(
        io,
        { archive, manifest, bytes, sha256 },
        `Saved ${archive} (${formatSize(bytes)}) and its manifest.\n${next}\n`,
      )
    })
}
