// Faults that fail a step however often it is tried, so that its run stays stopped.
import type { ErrorCode, Order, StepParams } from '@drover/protocol'
import { isOnEtcd, type K3sSite } from './k3s-cluster.ts'
import { configuredIpOf, type Machine, startK3s } from './machine.ts'

const needsDownload = ({ facts }: Machine, version: string): boolean =>
  ![facts.binary?.version, facts.k3s?.runs].includes(version)

const isDownloadFailing = ({ k3s, machines }: K3sSite, machine: Machine, version: string): boolean =>
  needsDownload(machine, version) &&
  (k3s.obstacles.has('downloads') ||
    (k3s.obstacles.has('new-releases') && machines.every(({ facts }) => facts.k3s?.runs !== version)))

/** Returns the code with which a step fails, or null. */
export const findObstacle = (site: K3sSite, machine: Machine, { kind, params }: Order): ErrorCode | null => {
  if (kind === 'node.drain') return site.k3s.obstacles.has('drains') ? 'node.drain' : null
  if (kind === 'packages.upgrade') return machine.failsOsUpdates ? 'packages.upgrade' : null
  if (!kind.startsWith('binary.')) return null
  return isDownloadFailing(site, machine, (params as StepParams<'binary.install'>).version)
    ? 'binary.origin'
    : null
}

/** A Drover agent never rolls back a change of these. */
const identityOf = (machine: Machine): string =>
  JSON.stringify([
    configuredIpOf(machine),
    isOnEtcd(machine),
    machine.facts.claim?.incarnation,
    machine.facts.config?.held,
  ])

/** Undoes a start with which k3s doesn't come up, as a Drover agent does. Returns the step's error code. */
export const undoStart = (machine: Machine, now: number): ErrorCode => {
  const { facts, lastWorking } = machine
  if (lastWorking === null || facts.k3s?.wasActive !== true) {
    machine.facts = { ...facts, k3s: facts.k3s && { ...facts.k3s, state: 'stopped' }, etcd: 'none' }
    return 'k3s.start'
  }
  if (identityOf({ ...machine, facts: lastWorking }) !== identityOf(machine)) return 'k3s.no-rollback'
  const { config, binary, k3s } = lastWorking
  machine.facts = {
    ...facts,
    config,
    binary,
    k3s: { ...facts.k3s, runs: binary?.version ?? '', ...(k3s && 'shared' in k3s && { shared: k3s.shared }) },
  }
  startK3s(machine, now)
  return 'k3s.rolled-back'
}
