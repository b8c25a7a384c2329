import { posix } from 'node:path'
import { shellLine } from '@drover/protocol'
import { formatSize, formatUtcMinute } from '@drover/protocol/summary'
import type { BackupFile } from '@drover/protocol/volumes'
import { refuseExistingFile, saveDownload } from '../../actions/save-download.ts'
import { asProblem, CliError } from '../../cli-error.ts'
import type { CliCommand } from '../../command.ts'
import { claimArgument, nameArgument } from '../../input/arguments.ts'
import { addClusterArgument } from '../../input/cluster-argument.ts'
import { printResult } from '../../output.ts'
import { renderList, type ResourceListing } from '../../render/text/list-output.ts'
import { sanitizeLine, sanitizeLines } from '../../sanitize-text.ts'

type Options = {
  readonly backup?: string
  readonly to?: string
  readonly as?: string
  readonly overwrite?: true
}
type Arguments = readonly [cluster: string, claim: string, path: string | undefined, options: Options]

const BACKUP_OPTION = [
  '--backup <id>',
  'from drover get volumes -o wide (default: the newest full one that has the path)',
] as const

const FILE_LISTING: ResourceListing<BackupFile> = {
  name: ({ path }) => path,
  none: 'The folder is empty.',
  columns: [
    ['TYPE', ({ type }) => type],
    ['SIZE', ({ type, bytes }) => (type === 'file' ? formatSize(bytes) : '-')],
    ['MODIFIED (UTC)', ({ modifiedAt }) => formatUtcMinute(modifiedAt)],
    ['PATH', ({ path }) => sanitizeLine(path)],
  ],
}

const requestFor = ([name, given, path = '', { backup }]: Arguments) => {
  const [namespace = '', claim = ''] = given.split('/')
  return { params: { name, namespace, claim }, query: { path, ...(backup !== undefined && { backup }) } }
}

/** `drover volume files CLUSTER CLAIM [PATH]` */
export const listFiles: CliCommand = (command, io) => {
  addClusterArgument(command, io)
    .description("list the files in a claim's backup")
    .argument('<claim>', 'NAMESPACE/CLAIM', claimArgument)
    .argument('[folder]', 'a folder inside the volume (default: its top folder)')
    .option(...BACKUP_OPTION)
    .addHelpText('after', '\nExample: drover volume files home shop/files invoices/2026')
    .action(async (...args: Arguments) => {
      const listing = await io.client().call('volume.files', requestFor(args))
      const { backup, at, entry, files, hasMore } = listing
      const table = renderList(entry.type === 'folder' ? files : [entry], FILE_LISTING, 'table')
      const more = hasMore ? `Only the first ${String(files.length)} entries are listed. ` : ''
      printResult(io, listing, `${table}\n${more}This is backup ${backup}, of ${formatUtcMinute(at)} UTC.\n`)
    })
}

/** `drover volume download CLUSTER CLAIM PATH` */
export const downloadFiles: CliCommand = (command, io) => {
  addClusterArgument(command, io)
    .description("download a file from a claim's backup, or a folder as a tar archive")
    .argument('<claim>', 'NAMESPACE/CLAIM', claimArgument)
    .argument('<path>', 'a file or a folder inside the volume, or / for all of it')
    .option(...BACKUP_OPTION)
    .option('--to <file>', 'a file that does not exist yet (default: its own name, in this folder)')
    .addHelpText('after', '\nExample: drover volume download home shop/files invoices/2026/17.pdf')
    .action(async (...args: Arguments) => {
      const { params, query } = requestFor(args)
      const { backup, at, entry } = await io.client().call('volume.files', { params, query })
      const name = posix.basename(entry.path) || params.claim
      const { to = entry.type === 'folder' ? `${name}.tar` : name } = args[3]
      await refuseExistingFile(to)
      const size = entry.type === 'file' ? ` (${formatSize(entry.bytes)})` : ''
      io.err(sanitizeLines([`Downloading ${name}${size} from backup ${backup} …`]))
      const request = { params, query: { ...query, backup } }
      await saveDownload(() => io.client().open('volume.download', request), to, { what: name })
      const saved = `Saved ${to}, as it was at ${formatUtcMinute(at)} UTC.`
      printResult(io, { file: to, backup, at, entry }, sanitizeLines([saved]))
    })
}

const explainExistingFile = (error: unknown, [name, claim, path = '', { backup, as }]: Arguments): never => {
  const { code, message } = asProblem(error)
  if (code !== 'volume.file-exists') throw error
  const words = ['drover', 'volume', 'restore-file', name, claim, posix.resolve('/', path)]
  const line = (...more: readonly string[]): string =>
    shellLine([...words, ...(backup === undefined ? [] : ['--backup', backup]), ...more])
  const beside = line('--as', `restored-${as ?? posix.basename(path)}`)
  const overwrite = line(...(as === undefined ? [] : ['--as', as]), '--overwrite')
  throw new CliError(3, message, {
    code,
    remedy: `Nothing was changed. To restore the backup's file beside it: ${beside}\nTo replace it: ${overwrite}`,
  })
}

/** `drover volume restore-file CLUSTER CLAIM PATH` */
export const restoreFile: CliCommand = (command, io) => {
  command
    .description('put one file from a backup back into its volume, while the pods keep running')
    .argument('<cluster>', 'name of the cluster', nameArgument)
    .argument('<claim>', 'NAMESPACE/CLAIM', claimArgument)
    .argument('<path>', 'a file inside the volume')
    .option('--backup <id>', 'from drover get volumes -o wide (default: the newest that has the file)')
    .option('--as <name>', 'restore it under this name, in the same folder')
    .option('--overwrite', 'replace the file if the volume has a different one')
    .addHelpText('after', '\nExample: drover volume restore-file home shop/files invoices/2026/17.pdf')
    .action(async (...args: Arguments) => {
      const { params, query } = requestFor(args)
      const { as, overwrite } = args[3]
      io.err(sanitizeLines([`Restoring ${query.path} …`]))
      const restored = await io
        .client()
        .call('volume.restore-file', { params, body: { ...query, as, overwrite } })
        .catch((error: unknown) => explainExistingFile(error, args))
      const { backup, at, entry, outcome } = restored
      const path = as === undefined ? entry.path : posix.join(posix.dirname(entry.path), as)
      const file = `${path} (${formatSize(entry.bytes)})`
      const source = `backup ${backup}, of ${formatUtcMinute(at)} UTC`
      const done = {
        created: `Restored ${file} from ${source}.`,
        replaced: `Replaced ${file} with the one from ${source}.`,
        unchanged: `${file} is already as in ${source}. For an older version, add --backup.`,
      }
      printResult(io, restored, sanitizeLines([done[outcome]]))
    })
}
