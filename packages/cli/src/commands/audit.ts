import { open } from 'node:fs/promises'
import { Argument } from 'commander'
import {
  AUDIT_RETENTION_DAYS,
  type AuditCheckpoint,
  type AuditEntry,
  AuditEntrySchema,
  findAuditChainBreak,
  tryParseJson,
} from '@drover/protocol'
import { CliError, fileErrorText } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { readAudit } from '../queries/audit.ts'
import { jsonLine } from '../render/text/json.ts'
import { outputOption, parseDurationMinutes } from '../input/arguments.ts'
import { printFormatted, printResult } from '../output.ts'
import { LISTS } from '../lists/index.ts'
import { printNounList } from '../lists/print-list.ts'
import { formatUtcSecond } from '../render/text/units.ts'

type Options = { readonly since?: string; readonly head?: string }

const brokenLogError = (what: string, more = ''): CliError =>
  new CliError(3, `the audit log is broken: ${what}`, {
    remedy: `It was modified, or the coordinator's database was restored from a backup: compare it with an export.${more}`,
  })

async function* readExport(path: string): AsyncGenerator<AuditEntry> {
  const file = await open(path).catch((error: unknown) => {
    throw new CliError(2, `can't read ${path}: ${fileErrorText(error)}`)
  })
  for await (const line of file.readLines()) {
    if (line.trim() === '') continue
    const { data } = AuditEntrySchema.safeParse(tryParseJson(line))
    if (data === undefined) throw brokenLogError(`${path} has a line that isn't an audit entry`)
    yield data
  }
}

const formatHead = ({ seq, digest }: Pick<AuditCheckpoint, 'seq' | 'digest'>): string =>
  `${String(seq)}:${digest}`

/**
 * Verifies the audit log's hash chain. Returns its first and last entries, and the expected checkpoints
 * (`heads`, each as `seq:digest`) that are missing from it.
 */
const verifyChain = async (entries: AsyncIterable<AuditEntry>, heads: readonly string[]) => {
  const seen = { first: null as AuditEntry | null, last: null as AuditEntry | null, missing: new Set(heads) }
  for await (const entry of entries) {
    const fault = findAuditChainBreak(seen.last, entry)
    if (fault !== null) throw brokenLogError(fault)
    Object.assign(seen, { first: seen.first ?? entry, last: entry })
    seen.missing.delete(formatHead(entry))
  }
  return seen
}

/**
 * Fetches the audit log checkpoints (an entry's number and hash) that hosts have recorded since `from`, with
 * a note on which hosts responded.
 */
const fetchHostRecordedHeads = async (io: Io, from: number) => {
  const all = await io.client().call('audit.witnesses', { query: {} })
  const recorded = all.flatMap(({ host, heads }) =>
    (heads ?? []).filter(({ at }) => at >= from).map((head) => ({ ...head, host })),
  )
  const agree = [...new Set(recorded.map(({ host }) => host))].join(', ')
  const lines = [
    agree === ''
      ? `No connected host has a record of it${from === 0 ? '' : ' from that time'}, so truncation can't be detected.`
      : `It has the lines recorded by ${agree}.`,
    ...all.flatMap(({ host, heads }) => (heads === null ? [`${host} didn't answer.`] : [])),
  ]
  return { recorded, note: ` ${lines.join(' ')}` }
}

const NO_RECORDED_HEADS = { recorded: [], note: '' }

/**
 * Throws if the audit log lacks an entry whose hash a host recorded. Entries older than the log's first one
 * are ignored, because old entries are pruned.
 */
const throwIfHeadMissing = (
  missingHeads: readonly (AuditCheckpoint & { readonly host: string })[],
  first: AuditEntry | null,
): void => {
  const lost = missingHeads.findLast(({ seq }) => seq >= (first?.seq ?? 0))
  if (lost === undefined) return
  const when = formatUtcSecond(lost.at)
  throw brokenLogError(
    `it doesn't have the line ${String(lost.seq)} that ${lost.host} recorded at ${when}`,
    ' Once you know why, --since leaves out what hosts recorded earlier.',
  )
}

const isStartMissing = ({ seq, at }: AuditEntry, now: number): boolean =>
  seq > 1 && now - at < AUDIT_RETENTION_DAYS * 86_400_000

type VerifyOptions = {
  readonly file: string | undefined
  readonly head: string | undefined
  readonly from: number
}

/** Verifies the hash chain locally, so that the result doesn't depend on trusting the coordinator. */
const verify = async (io: Io, { file, head, from }: VerifyOptions): Promise<void> => {
  const { recorded, note } = file === undefined ? await fetchHostRecordedHeads(io, from) : NO_RECORDED_HEADS
  const heads = [...recorded.map(formatHead), ...(head === undefined ? [] : [head])]
  const { first, last, missing } = await verifyChain(
    file === undefined ? readAudit(io) : readExport(file),
    heads,
  )
  if (missing.has(head ?? '')) throw brokenLogError("it doesn't have the line of --head")
  throwIfHeadMissing(
    recorded.filter((one) => missing.has(formatHead(one))),
    first,
  )
  if (first === null || last === null)
    return printResult(io, { first: null, last: null, head: null }, 'The audit log is empty.\n')
  if (file === undefined && isStartMissing(first, io.now()))
    throw brokenLogError(`the lines before ${String(first.seq)} are missing`)
  printResult(
    io,
    { first: first.seq, last: last.seq, head: formatHead(last) },
    `Lines ${String(first.seq)} to ${String(last.seq)} are intact.${note}\nSave this command elsewhere. It detects whether the log is later truncated or rewritten:\ndrover audit verify --head ${formatHead(last)}\n`,
  )
}

/** `drover audit list|export` and `drover audit verify [FILE]` */
export const audit: CliCommand = (command, io) => {
  command
    .description("list the audit log's entries, verify it, or export it as JSON lines")
    .addArgument(new Argument('<what>', 'list, verify or export').choices(['list', 'verify', 'export']))
    .argument('[file]', "an export to verify, instead of the coordinator's log")
    .option(
      '--since <time>',
      "how far back to list or export, or to compare with the hosts' records, such as 30d",
    )
    .option('--head <line>', 'verify that it still has this line, as an earlier verify printed it')
    .addOption(outputOption('output format; an export is always JSON lines'))
    .addHelpText(
      'after',
      '\nExample: drover audit verify\n         drover audit export --since 30d > audit.jsonl',
    )
    .action(async (what: string, file: string | undefined, { since, head }: Options) => {
      const from = since === undefined ? 0 : io.now() - parseDurationMinutes(since) * 60_000
      if (what === 'verify') {
        if (since !== undefined && file !== undefined)
          throw new CliError(2, 'an export is always verified completely: leave out --since')
        return verify(io, { file, head, from })
      }
      if (file !== undefined || head !== undefined)
        throw new CliError(2, `use: drover audit ${what} [--since 30d] > FILE`)
      if (what === 'list') return printNounList(io, LISTS.audit, { since })
      for await (const entry of readAudit(io, from)) printFormatted(io, jsonLine(entry))
    })
}
