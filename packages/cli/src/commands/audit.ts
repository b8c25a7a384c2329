import { open } from 'node:fs/promises'
import { Argument } from 'commander'
import { AUDIT_DAYS, type AuditEntry, AuditEntrySchema, findBreak } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { readAudit } from '../read-audit.ts'
import { jsonLine } from '../render/machine.ts'
import { minutesOf } from './install-line.ts'

type Options = { readonly since?: string; readonly head?: string }

const broken = (what: string): CliError =>
  new CliError(3, `the audit log is broken: ${what}`, {
    remedy:
      "Somebody has changed it, or the coordinator's database was restored from a backup: compare it with an export.",
  })

const parsed = (line: string): unknown => {
  try {
    return JSON.parse(line)
  } catch {
    return null
  }
}

async function* readExport(path: string): AsyncGenerator<AuditEntry> {
  const file = await open(path).catch(() => {
    throw new CliError(2, `can't read ${path}`)
  })
  for await (const line of file.readLines()) {
    if (line.trim() === '') continue
    const { data } = AuditEntrySchema.safeParse(parsed(line))
    if (data === undefined) throw broken(`${path} has a line that isn't one of an audit log`)
    yield data
  }
}

const headOf = ({ seq, digest }: AuditEntry): string => `${String(seq)}:${digest}`

/** Goes along the chain; gives its ends, and whether a line is the head that was noted. */
const walk = async (entries: AsyncIterable<AuditEntry>, head: string | undefined) => {
  const seen = {
    first: null as AuditEntry | null,
    last: null as AuditEntry | null,
    hasHead: head === undefined,
  }
  for await (const entry of entries) {
    const fault = findBreak(seen.last, entry)
    if (fault !== null) throw broken(fault)
    Object.assign(seen, {
      first: seen.first ?? entry,
      last: entry,
      hasHead: seen.hasHead || headOf(entry) === head,
    })
  }
  return seen
}

/** The chain is checked here, so that it doesn't rest on the coordinator's word. */
const verify = async (io: Io, file: string | undefined, head: string | undefined): Promise<void> => {
  const { first, last, hasHead } = await walk(file === undefined ? readAudit(io) : readExport(file), head)
  if (!hasHead) throw broken("it doesn't have the line of --head")
  if (first === null || last === null) return io.out('The audit log is empty.\n')
  if (file === undefined && first.seq > 1 && io.now() - first.at < AUDIT_DAYS * 86_400_000)
    throw broken(`the lines before ${String(first.seq)} are missing`)
  io.out(
    `Lines ${String(first.seq)} to ${String(last.seq)} are whole. Keep this elsewhere, to see later whether the end was cut off or all was written anew:\ndrover audit verify --head ${headOf(last)}\n`,
  )
}

/** `drover audit verify [FILE]` and `drover audit export` */
export const audit: CliCommand = (program, io) => {
  program
    .command('audit')
    .description('verify the log of who did what, or export it as JSON lines; drover get audit shows it')
    .addArgument(new Argument('<what>', 'verify or export').choices(['verify', 'export']))
    .argument('[file]', "an export to verify, instead of the coordinator's log")
    .option('--since <time>', 'export only so far back, such as 30d')
    .option('--head <line>', 'verify that it still has this line, as an earlier verify printed it')
    .action(async (what: string, file: string | undefined, { since, head }: Options) => {
      if (what === 'verify') {
        if (since !== undefined) throw new CliError(2, '--since only works with drover audit export')
        return verify(io, file, head)
      }
      if (file !== undefined || head !== undefined)
        throw new CliError(2, 'use: drover audit export [--since 30d] > FILE')
      const from = since === undefined ? 0 : io.now() - minutesOf(since) * 60_000
      for await (const entry of readAudit(io, from)) io.out(jsonLine(entry))
    })
}
