import { type ClusterSpec, desiredServerCount } from '../../resources/cluster-spec.ts'
import type { SpecIssue, SpecPath } from '../errors/spec-error.ts'

const duplicates = (names: readonly string[], path: SpecPath): readonly SpecIssue[] =>
  names.flatMap((name, index) =>
    names.indexOf(name) < index ? [{ path: [...path, index], value: name, reason: 'is listed twice' }] : [],
  )

const isEmpty = ({ names, select }: { readonly names?: unknown; readonly select?: unknown }): boolean =>
  names === undefined && select === undefined

const checkServers = ({ servers: { names, select, count } }: ClusterSpec): readonly SpecIssue[] => {
  if (names === undefined) return []
  const issues = [...duplicates(names, ['servers', 'names'])]
  if (select !== undefined)
    issues.push({
      path: ['servers', 'select'],
      reason: 'use either names or select for the servers, not both',
    })
  if (count > 1 && count !== names.length) {
    issues.push({
      path: ['servers', 'count'],
      value: count,
      reason: `doesn't match the number of servers named (${names.length}): remove count`,
    })
  }
  return issues
}

const checkAgents = ({ agents }: ClusterSpec): readonly SpecIssue[] => {
  if (agents === undefined) return []
  if (isEmpty(agents))
    return [
      {
        path: ['agents'],
        reason: 'needs names or select, to say which hosts are agents; to have none, remove this section',
      },
    ]
  return duplicates(agents.names ?? [], ['agents', 'names'])
}

const checkDatastore = (spec: ClusterSpec): readonly SpecIssue[] => {
  const { datastore } = spec
  if (datastore !== 'sqlite' || desiredServerCount(spec) === 1) return []
  return [
    {
      path: ['datastore'],
      value: datastore,
      reason: `works with one server only, and there are ${String(desiredServerCount(spec))}: remove datastore, or set it to etcd`,
    },
  ]
}

const checkRepair = ({ repair, servers }: ClusterSpec): readonly SpecIssue[] =>
  repair === undefined || servers.names === undefined
    ? []
    : [
        {
          path: ['repair'],
          reason:
            'needs servers.count, with or without servers.select: where servers are named, only you can say who is next',
        },
      ]

/**
 * Rejects hosts named twice, a count that contradicts the names, agents without names or a selector, and
 * several servers on SQLite.
 */
export const checkHostSelection = (spec: ClusterSpec): readonly SpecIssue[] => [
  ...checkServers(spec),
  ...checkDatastore(spec),
  ...checkAgents(spec),
  ...checkRepair(spec),
]

/** The labels under reserved prefixes that a kubelet may set on its own Node (NodeRestriction). */
const ALLOWED_LABEL_KEYS =
  /^(?:node\.kubernetes\.io\/|kubelet\.kubernetes\.io\/|topology\.kubernetes\.io\/(?:region|zone)$)/
const RESERVED_LABEL_KEYS = /(?:^|\.)(?:kubernetes\.io|k8s\.io)\//
/** Taints that keep workloads off a server; a kubelet may register with them. */
const TAINTS =
  /^node-role\.kubernetes\.io\/(?:control-plane|etcd|master)$|^node\.cloudprovider\.kubernetes\.io\/uninitialized$/

const RESERVED_PREFIX_REASON =
  'has a reserved prefix, and k3s would refuse to start: use your own prefix, or set it with kubectl afterwards'

type LabelsAndTaints = Pick<ClusterSpec['servers'], 'labels' | 'taints'>

const checkSection = (section: LabelsAndTaints | undefined, path: SpecPath): readonly SpecIssue[] => {
  const taints = section?.taints ?? []
  const labels = Object.keys(section?.labels ?? {}).filter(
    (key) => RESERVED_LABEL_KEYS.test(key) && !ALLOWED_LABEL_KEYS.test(key),
  )
  const seen = (index: number): boolean => {
    const taint = taints[index]
    return taints.slice(0, index).some(({ key, effect }) => key === taint?.key && effect === taint.effect)
  }
  return [
    ...labels.map((key) => ({ path: [...path, 'labels', key], value: key, reason: RESERVED_PREFIX_REASON })),
    ...taints.flatMap(({ key }, index) => {
      if (seen(index)) return [{ path: [...path, 'taints', index], value: key, reason: 'is listed twice' }]
      return RESERVED_LABEL_KEYS.test(key) && !TAINTS.test(key)
        ? [{ path: [...path, 'taints', index, 'key'], value: key, reason: RESERVED_PREFIX_REASON }]
        : []
    }),
  ]
}

/** Rejects labels and taints that a kubelet may not set on its own Node, and duplicate taints. */
export const checkLabels = ({ servers, agents, nodes = {} }: ClusterSpec): readonly SpecIssue[] => [
  ...checkSection(servers, ['servers']),
  ...checkSection(agents, ['agents']),
  ...Object.entries(nodes).flatMap(([name, section]) => checkSection(section, ['nodes', name])),
]
