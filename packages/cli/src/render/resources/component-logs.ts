import { type ComponentLogs, formatMessage } from '@drover/protocol'
import { sanitizeLine } from '../../sanitize-text.ts'

type Entry = { readonly at: number; readonly host: string; readonly mark: string; readonly text: string }

/** Renders log lines in time order, each with its host. A `-- … --` line marks a gap. */
export const renderLogLines = ({ lines, gaps }: Pick<ComponentLogs, 'lines' | 'gaps'>): string => {
  const entries: readonly Entry[] = [
    ...gaps.map(({ at, host, said: message }) => ({
      at,
      host,
      mark: ' ',
      text: `-- ${formatMessage(message)} --`,
    })),
    ...lines.map(({ at, host, text, sure }) => ({ at, host, mark: sure ? ' ' : '?', text })),
  ]
  const width = Math.max(0, ...new Set(entries.map(({ host }) => host.length)))
  return entries
    .toSorted((a, b) => a.at - b.at)
    .map(
      ({ at, host, mark, text }) =>
        `${sanitizeLine(`${new Date(at).toISOString()} ${host.padEnd(width)} ${mark} ${text}`)}\n`,
    )
    .join('')
}

/** Lists the hosts that returned no log lines, with the reason. */
export const renderMissingHosts = ({ missing }: Pick<ComponentLogs, 'missing'>): string =>
  missing
    .map(({ host, said: message }) => `no lines from ${host}: ${sanitizeLine(formatMessage(message))}\n`)
    .join('')
