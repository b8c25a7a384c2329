import { formatNameList } from '../messages/host-names.ts'
import type { ClusterOverview, HostOverview } from '../resources/overview.ts'
import type { Summary } from './concern.ts'

const MAX_NAMES_IN_COMMAND = 5

const subjectOf = (names: readonly string[]): string =>
  `${formatNameList(names)} ${names.length === 1 ? 'is' : 'are'}`

/** A cordon is deliberate, so it only adds a line to the summary of a healthy cluster. */
export const cordonedLines = (hosts: readonly HostOverview[]): readonly string[] => {
  const names = hosts.filter(({ cordoned }) => cordoned).map(({ name }) => name)
  const command = `drover uncordon ${names.length > MAX_NAMES_IN_COMMAND ? 'HOST' : names.join(' ')}`
  return names.length === 0
    ? []
    : [`${subjectOf(names)} cordoned. To schedule pods there again, run \`${command}\`.`]
}

/** Reports the hosts that are still rebooting after their run was cancelled or replaced. */
export const summarizeUnattendedReboots = (
  clusters: readonly ClusterOverview[],
  hosts: readonly HostOverview[],
): readonly Summary[] => {
  const names = hosts
    .filter(
      ({ rebooting, cluster }) => rebooting && clusters.find(({ name }) => name === cluster)?.run === null,
    )
    .map(({ name }) => name)
  const sentence = `${subjectOf(names)} rebooting.`
  return names.length === 0
    ? []
    : [{ kind: 'reconnecting', mark: 'wait', cluster: null, about: [], sentence, lines: [], to: null }]
}
