// Checks what `costOfLoss` promises, by applying that loss to a copy of the site and restoring.
import {
  COORDINATOR_MACHINE,
  costOfLoss,
  type LossInput,
} from '../../../packages/coordinator/src/core/loss/cost-of-loss.ts'
import type { ClaimName, HostName } from './events.ts'
import { ModelCoordinator } from './model-coordinator.ts'
import type { Catalog, ModelBackup, Store } from './model-repository.ts'
import { BrokenPromise } from './promises.ts'

type Site = {
  readonly catalog: Catalog
  readonly coordinator: ModelCoordinator
  /** The host that isn't the coordinator's, and its copy. */
  readonly holder: HostName
  readonly store: Store
  readonly volumes: Readonly<Record<ClaimName, { readonly name: string }>>
  readonly now: number
}

const inputOf = ({ coordinator, holder, volumes, now }: Site, machine: string): LossInput => ({
  now,
  servers: [],
  stored: [],
  coordinatorBackups: [{ machine: holder, at: now, opensWithoutCoordinator: true }],
  volumes: Object.entries(volumes).map(([name, volume]) => ({
    name,
    machine,
    history: coordinator.historyOf(name as ClaimName),
    claimUid: volume.name,
  })),
  repository: {
    createdAt: 0,
    incomplete: coordinator.repository.incomplete,
    copies: [{ machine: holder, held: coordinator.copies[holder].held }],
  },
})

const recoverFrom = ({ catalog, holder, store, now }: Site): ModelCoordinator => {
  const disk = { store: new Set<string>(), deleted: [], holders: new Set<HostName>(), prunedAt: now }
  const recovered = new ModelCoordinator(catalog, { ...disk, remembered: new Set() })
  recovered.startSync(holder, 'leave')
  recovered.finishSync(holder, new Set(store), { limits: { copy: Infinity, disk: Infinity }, at: now })
  recovered.repair(now)
  return recovered
}

/** Returns the newest backup that the coordinator lists, if it restores. */
const restoredBy = (
  catalog: Catalog,
  coordinator: ModelCoordinator,
  claim: ClaimName,
): ModelBackup | undefined => {
  const history = coordinator.historyOf(claim)
  const { incomplete } = coordinator.repository
  const taken = history.find(({ snapshot }) => !incomplete.has(snapshot))
  return taken !== undefined && catalog.restores(coordinator.disk.store, [taken])[0] ? taken : undefined
}

/**
 * Loses the volumes' host, with or without the coordinator on it. `realAtOf` gives a backup's real time.
 * Returns the number of promises that were checked.
 */
export const checkLoss = (
  site: Site,
  isCoordinatorLost: boolean,
  realAtOf: (backup: ModelBackup) => number,
): number => {
  const machine = isCoordinatorLost ? COORDINATOR_MACHINE : 'host'
  const promised = costOfLoss(inputOf(site, machine), (one) => one === machine).volumes.filter(
    ({ restoresTo }) => restoresTo !== null,
  )
  const after = isCoordinatorLost && promised.length > 0 ? recoverFrom(site) : site.coordinator
  for (const { name, restoresTo } of promised) {
    const named = site.coordinator.historyOf(name as ClaimName).findLast(({ at }) => at === restoresTo)
    const restored = restoredBy(site.catalog, after, name as ClaimName)
    if (restored === undefined || realAtOf(restored) < realAtOf(named))
      throw new BrokenPromise(
        `losing the ${machine} costs ${name} more than its changes since ${named.snapshot}`,
      )
  }
  return promised.length
}
