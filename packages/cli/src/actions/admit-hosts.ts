import type { HostResponse } from '@drover/protocol'
import { formatLabels, formatNameList, type LabelSelector, pluralize } from '@drover/protocol/summary'
import { CliError } from '../cli-error.ts'
import { isYes } from '../input/confirm.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { fetchHosts } from '../queries/fleet-lists.ts'
import { renderTable } from '../render/text/columns.ts'
import { sanitizeText } from '../sanitize-text.ts'

const rowOf = ({ name, state, address, fingerprint, labels }: HostResponse): readonly string[] => [
  name,
  state,
  address ?? '-',
  fingerprint,
  formatLabels(labels),
]

const confirm = async (io: Io, count: number): Promise<void> => {
  const answer = await io.ask(
    `\nAdmit ${pluralize(count, 'host')}? They can then get their template's secrets. [y/N] `,
  )
  if (isYes(answer)) return
  throw new CliError(3, 'no host was admitted', {
    remedy:
      answer === null && !io.isTerminal
        ? 'Check the list, then add --yes'
        : 'To admit one: drover approve host NAME',
  })
}

/**
 * Admits the free hosts that match the selector. Only the hosts shown to the user are admitted, even if
 * another host enrols during the prompt.
 */
export const admitHosts = async (
  io: Io,
  selector: LabelSelector,
  { yes }: { readonly yes?: boolean },
): Promise<void> => {
  const hosts = (await fetchHosts(io, { selector: selector.text })).filter(
    ({ labels, cluster, admittedBy, replacedIn }) =>
      selector.matches(labels) && cluster === null && admittedBy === undefined && replacedIn === undefined,
  )
  if (hosts.length === 0)
    return printResult(
      io,
      { admitted: [] },
      sanitizeText(`No free host with ${selector.text} is waiting to be admitted.\n`),
    )
  io.out(sanitizeText(renderTable(['NAME', 'STATE', 'FROM', 'FINGERPRINT', 'LABELS'], hosts.map(rowOf))))
  if (yes !== true) await confirm(io, hosts.length)
  const result = await io.client().call('host.admit', { body: { hosts: hosts.map(({ id }) => id) } })
  printResult(io, result, sanitizeText(`Admitted ${formatNameList(hosts.map(({ name }) => name))}.\n`))
}
