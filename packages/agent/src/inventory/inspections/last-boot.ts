import { redactSecrets } from '@drover/protocol'
import type { InspectionReport } from '@drover/protocol/inspections'
import { judgeLastBoot } from '../../core/logs/last-boot.ts'
import { type JournalEntry, parseJournalEntry } from '../../core/logs/log-entries.ts'
import type { HostReader } from '../../host/host.ts'

const JOURNAL_ARGS = [
  '-q',
  '--no-pager',
  '-b',
  '-1',
  '-o',
  'json',
  '--output-fields=MESSAGE,SYSLOG_IDENTIFIER',
]

const readEntries = async (
  { tools }: HostReader,
  args: readonly string[],
): Promise<readonly JournalEntry[]> => {
  const { stdout } = await tools.read('journalctl', [...JOURNAL_ARGS, ...args])
  return stdout
    .split('\n')
    .flatMap((line) => parseJournalEntry(line) ?? [])
    .map((entry) => ({ ...entry, text: redactSecrets(entry.text, []) }))
}

/** Reads how this host's previous boot ended. */
export const inspectLastBoot = async (host: HostReader): Promise<InspectionReport<'last-boot'>> =>
  judgeLastBoot(
    await readEntries(host, ['-n', '20']),
    await readEntries(host, ['-t', 'kernel', '-p', 'notice', '-n', '100']),
  )
