import { type Action, createMessage, type Finding, type HostId, type PlannerInput } from '@drover/protocol'
import { violation } from '../finding.ts'

const dataOn = (input: PlannerInput, id: HostId): 'sqlite' | 'etcd' | undefined =>
  input.view.hosts[id]?.own.k3s?.datastore

/** True if any host already votes in etcd, so the cluster was migrated or never used SQLite. */
const hasVoter = (input: PlannerInput): boolean =>
  (Object.keys(input.resolved.roles) as HostId[]).some((id) => input.view.hosts[id]?.own.etcd === 'voter')

/**
 * True if this host may migrate to etcd: it is the first server, its SQLite data is of the current restore
 * generation, and no host runs etcd yet.
 */
const isValidMigration = (input: PlannerInput, host: HostId): boolean => {
  const { seed, incarnation } = input.resolved
  return (
    host === seed &&
    dataOn(input, host) === 'sqlite' &&
    input.view.hosts[host]?.own.claim?.incarnation === incarnation &&
    !hasVoter(input)
  )
}

const hasCurrentSnapshot = ({ view, spec, resolved }: PlannerInput, host: HostId): boolean =>
  Object.values(view.hosts[host]?.own.snapshots ?? {}).some(
    ({ cluster, incarnation, foreign }) =>
      cluster === spec.cluster && incarnation === resolved.incarnation && foreign !== true,
  )

const checkMigrationStep = (input: PlannerInput, { kind, host }: Action): readonly Finding[] => {
  if (kind !== 'k3s.to-etcd') return []
  return [
    ...(isValidMigration(input, host)
      ? []
      : [violation(input, host, createMessage('finding.to-etcd-wrong', { kind }))]),
    ...(hasCurrentSnapshot(input, host)
      ? []
      : [violation(input, host, createMessage('finding.to-etcd-no-snapshot'))]),
  ]
}

/**
 * True for a step that configures or starts k3s for etcd, which would make k3s migrate existing SQLite data
 * immediately.
 */
const isForEtcd = ({ kind, params }: Action): boolean => {
  if (kind === 'k3s.config') return params.config['cluster-init'] === true
  return kind === 'k3s.start' && params.role === 'server' && params.initialises && params.datastore === 'etcd'
}

const checkNoImplicitMigration = (input: PlannerInput, action: Action): readonly Finding[] => {
  const { kind, host } = action
  return isForEtcd(action) && dataOn(input, host) === 'sqlite'
    ? [violation(input, host, createMessage('finding.to-etcd-uncopied', { kind }))]
    : []
}

/** Checks the invariants for migrating a cluster from SQLite to etcd. */
export const checkEtcdMigrationInvariants = (
  input: PlannerInput,
  actions: readonly Action[],
): readonly Finding[] =>
  actions.flatMap((action) => [
    ...checkMigrationStep(input, action),
    ...checkNoImplicitMigration(input, action),
  ])
