import type { HostUpdate } from '@drover/protocol/agent-update'
import { CliError } from '../cli-error.ts'
import { didYouMean } from '../input/did-you-mean.ts'

export type HostSelection = {
  readonly cluster: readonly string[]
  readonly host: readonly string[]
  readonly unassigned?: boolean
}

const assertKnown = (noun: 'cluster' | 'host', names: readonly string[], known: readonly string[]): void => {
  const name = names.find((one) => !known.includes(one))
  if (name !== undefined)
    throw new CliError(
      1,
      `there is no ${noun === 'host' ? 'approved host' : noun} called ${name}.${didYouMean(name, known)}`,
      {
        remedy: `To list them: drover get ${noun === 'host' ? 'hosts' : 'clusters'}`,
      },
    )
}

export const isWholeFleet = ({ cluster, host, unassigned }: HostSelection): boolean =>
  cluster.length === 0 && host.length === 0 && unassigned !== true

/** Returns the hosts that match any of the options, or all without one. */
export const selectHosts = (all: readonly HostUpdate[], selection: HostSelection): readonly HostUpdate[] => {
  if (isWholeFleet(selection)) return all
  assertKnown('cluster', selection.cluster, [...new Set(all.flatMap(({ cluster }) => cluster ?? []))])
  assertKnown(
    'host',
    selection.host,
    all.map(({ name }) => name),
  )
  return all.filter(
    ({ name, cluster }) =>
      selection.host.includes(name) ||
      (cluster === null ? selection.unassigned === true : selection.cluster.includes(cluster)),
  )
}
