// Runs a sequence of events against `decideVolumeWork`, without I/O, and checks the promises after every step.
import { countFailure } from '../../../packages/coordinator/src/core/backups/backoff.ts'
import {
  nextBackupOf,
  scheduleStampFor,
} from '../../../packages/coordinator/src/core/volumes/claim-schedule.ts'
import {
  deletedFilesToKeep,
  isChecked,
  isCopyCurrent,
} from '../../../packages/coordinator/src/core/volumes/copies.ts'
import {
  decideVolumeWork,
  type VolumeWork,
} from '../../../packages/coordinator/src/core/volumes/decide-work.ts'
import { fetchProgressOf } from '../../../packages/coordinator/src/core/volumes/fetch.ts'
import {
  dueTimeOf,
  isAheadOfSchedule,
  stampFor,
} from '../../../packages/coordinator/src/core/volumes/history.ts'
import { withSizeAccepted } from '../../../packages/coordinator/src/core/volumes/shrinking.ts'
import { seededRandom } from '../builders/random.ts'
import {
  type ClaimName,
  DAY_MS,
  FULL_BYTES,
  type HostName,
  HOUR_MS,
  type OwnSchedule,
  type VolumeEvent,
  type VolumeSequence,
} from './events.ts'
import { checkLoss } from './apply-loss.ts'
import { type Disk, type Limits, ModelCoordinator } from './model-coordinator.ts'
import { hangUntilEnded } from './model-hang.ts'
import { Catalog, type ModelBackup, type Store } from './model-repository.ts'
import { ModelSpec } from './model-spec.ts'
import { BrokenPromise } from './promises.ts'
import { Witness } from './witness.ts'

const CLAIMS: readonly ClaimName[] = ['data', 'logs']
const HOSTS: readonly HostName[] = ['node-1', 'node-2']
const MAX_STEPS = 200
/** How many intervals of an own schedule pass one by one in each wait. */
const SHORT_WAITS = 6

class ModelSite {
  readonly counts = new Map<string, number>()
  private readonly catalog = new Catalog()
  private readonly stores: Record<HostName, Store> = { 'node-1': new Set(), 'node-2': new Set() }
  private readonly volumes = {
    data: { name: 'a', chunks: [1], bytes: FULL_BYTES },
    logs: { name: 'b', chunks: [2], bytes: FULL_BYTES },
  }
  private readonly offline = new Set<HostName>()
  private readonly limits: Limits = { copy: Infinity, disk: Infinity }
  /** The hosts whose copies have lost files since their last update, which Drover can't know. */
  private readonly wiped = new Set<HostName>()
  private readonly hanging = new Set<'work' | 'copy'>()
  private readonly witness: Witness
  private readonly spec: ModelSpec
  private readonly ownSchedule: OwnSchedule | null
  private readonly isSet: boolean
  private readonly random: () => number
  private coordinator: ModelCoordinator
  /** The coordinator's host, which isn't chosen for a copy. */
  private local: HostName = 'node-1'
  private clockError = 0
  private epoch = 1
  private lastChunk = 2
  /** The backups of each claim since something last called for one. */
  private readonly unasked = { data: 0, logs: 0 }

  constructor(sequence: VolumeSequence) {
    const { keep, keepDaily } = sequence
    this.ownSchedule = sequence.ownSchedule
    this.isSet = sequence.isSet
    this.spec = new ModelSpec({ keep, keepDaily })
    this.witness = new Witness(this.catalog, this.stores, { keep, keepDaily })
    this.random = seededRandom(sequence.seed + 1)
    const disk = {
      store: new Set<string>(),
      deleted: [],
      remembered: new Set<string>(),
      holders: new Set<HostName>(),
      prunedAt: this.now,
      isFetching: false,
    }
    this.coordinator = new ModelCoordinator(this.catalog, disk)
  }

  private get now(): number {
    return this.witness.realNow + this.clockError
  }

  private modeOf(claim: ClaimName): 'live' | 'stop' {
    return claim === 'logs' && !this.isSet ? 'stop' : 'live'
  }

  private setOf(claim: ClaimName): readonly ClaimName[] {
    return this.isSet ? CLAIMS : [claim]
  }

  private scheduleOf(claim: ClaimName) {
    const own = this.setOf(claim).includes('data') ? this.ownSchedule : null
    return {
      cost: own?.cost ?? 0,
      schedule: own === null ? undefined : 'own',
      nextTimeAfter: ({ at }: { at: number }, schedule?: string) =>
        at + (schedule === undefined ? 6 * HOUR_MS : own.intervalMs),
    }
  }

  private dueTimeOf(claim: ClaimName): number | null {
    if (this.spec.isOff) return null
    const totals = { spent: this.coordinator.spent, claims: CLAIMS.length }
    return dueTimeOf(this.coordinator.historyOf(claim), {
      mode: this.modeOf(claim),
      volume: this.volumes[claim].name,
      now: this.now,
      nextTimeAfter: () => nextBackupOf(this.coordinator.historyOf(claim), this.scheduleOf(claim), totals).at,
      incomplete: this.coordinator.repository.incomplete,
    })
  }

  private decide() {
    const { coordinator, now } = this
    const { repository, disk } = coordinator
    const copies = HOSTS.filter((host) => host !== this.local || disk.holders.has(host)).map((host) => ({
      ...coordinator.copies[host],
      host,
      isChosen: host !== this.local,
      isReachable: !this.offline.has(host),
      isReserved: false,
      isSyncing: coordinator.copies[host].running !== null,
    }))
    const claims = CLAIMS.map((name) => ({
      name,
      history: coordinator.historyOf(name),
      mode: this.modeOf(name),
      retention: this.spec.retention,
      dueAt: this.dueTimeOf(name),
      isRequested: coordinator.requested.has(name) && !this.spec.isOff,
      failure: coordinator.failures.get(name),
      host: { id: 'node-2', isBusy: coordinator.copies['node-2'].running !== null },
    }))
    const sources = copies.map(
      (copy) => ({ ...copy, reach: copy.isReachable ? 'reachable' : 'absent', isAdvancing: false }) as const,
    )
    if (repository.isFetching && fetchProgressOf(sources, coordinator.unfetched()).isOver)
      coordinator.endFetch()
    disk.remembered = deletedFilesToKeep({ now, repository, copies, mayDelete: true }, disk.remembered)
    return decideVolumeWork({
      now,
      repository,
      copies,
      claims,
      mayDelete: true,
      grace: this.spec.grace({ now, epoch: this.epoch }),
      needed: new Set(),
      may: { backUp: true, followSchedule: true, stopWorkloads: true, maintain: true },
      maintenance: {
        prunedAt: disk.prunedAt,
        isDiskLow: this.limits.disk <= 0,
        failure: coordinator.maintenanceFailure,
        isInUse: false,
      },
    })
  }

  private failBackup(claim: ClaimName, notBefore: number): void {
    const { failures, requested } = this.coordinator
    requested.delete(claim)
    failures.set(claim, { ...countFailure(failures.get(claim), this.now), notBefore })
  }

  private hang(work: VolumeWork<ModelBackup>): void {
    const { coordinator } = this
    const claim = work.kind === 'backup' ? (work.claim as ClaimName) : null
    const isStopped = claim !== null && this.modeOf(claim) === 'stop'
    this.advance(hangUntilEnded(this.now, isStopped))
    this.count('hang')
    if (claim === null)
      coordinator.maintenanceFailure = countFailure(coordinator.maintenanceFailure, this.now)
    else this.failBackup(claim, isStopped ? this.now + 6 * HOUR_MS : 0)
  }

  private count(kind: string): void {
    this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1)
  }

  private backUp(claim: ClaimName): void {
    const { coordinator, now } = this
    if (this.modeOf(claim) === 'stop' && coordinator.copies['node-2'].running !== null)
      throw new BrokenPromise('a stopped workload waits behind a copy')
    const claims = this.setOf(claim)
    for (const one of claims) coordinator.requested.delete(one)
    if (this.limits.disk <= 0 || this.offline.has('node-2')) {
      for (const one of claims) this.failBackup(one, 0)
      return
    }
    this.unasked[claim] += 1
    if (this.unasked[claim] > 2) throw new BrokenPromise(`${claim} is backed up again and again`)
    const set = this.isSet ? { id: this.catalog.name('set'), claims } : undefined
    const isRequested = claims.every((one) => isAheadOfSchedule(this.dueTimeOf(one), now))
    const budget = coordinator.spend(this.scheduleOf(claim).cost, now)
    for (const one of claims) this.store(one, { set, isRequested, budget })
  }

  private store(claim: ClaimName, { set, isRequested, budget }: Partial<ModelBackup>): void {
    const { coordinator, catalog, now } = this
    coordinator.failures.delete(claim)
    if (set !== undefined) this.count('set')
    const { store } = coordinator.disk
    const { name: volume, chunks, bytes } = this.volumes[claim]
    const known = catalog.chunksIn(catalog.indexedPacks(store))
    const added = chunks.filter((chunk) => !known.has(chunk))
    if (added.length > 0) catalog.addIndex(store, [catalog.addPack(store, added)])
    const snapshot = catalog.name('snapshots')
    store.add(snapshot)
    const subject = { snapshot, claim, volume, bytes, set, isRequested }
    const backup = { ...subject, chunks, claimUid: volume, at: now, mode: this.modeOf(claim) }
    const history = coordinator.historyOf(claim)
    const { cost, ...schedule } = this.scheduleOf(claim)
    const stamp = { ...scheduleStampFor(backup, history, schedule), budget }
    const isExtra = stamp.isExtra === true
    if (isExtra) this.count('extra')
    coordinator.record({ ...backup, ...stampFor(backup, history, this.epoch), ...stamp })
    this.witness.seeBackup(coordinator, { ...subject, isExtra, cost })
  }

  private carryOut(work: VolumeWork<ModelBackup>): void {
    if (work.kind !== 'expire' && this.hanging.delete('work')) return this.hang(work)
    this.count(work.kind)
    if (work.kind === 'backup') this.backUp(work.claim as ClaimName)
    else if (work.kind === 'expire') this.coordinator.forget(work.backups)
    else {
      this.coordinator[work.kind](this.now)
      this.coordinator.maintenanceFailure = undefined
      this.witness.hasUnseenLoss &&= this.coordinator.repository.needsRepair
    }
  }

  private finishSync(host: HostName): void {
    const hangs = this.hanging.delete('copy')
    if (hangs) this.advance(hangUntilEnded(this.now, false))
    const store = hangs || this.offline.has(host) ? null : this.stores[host]
    this.coordinator.finishSync(host, store, { limits: this.limits, at: this.now })
    if (this.coordinator.copies[host].failure === undefined) this.wiped.delete(host)
  }

  /** Makes one decision, and may end a running sync. Returns false once nothing is left to do. */
  private step(): boolean {
    const { coordinator } = this
    const { work, syncs } = this.decide()
    if (work !== null) this.carryOut(work)
    for (const { copy, action } of syncs) {
      coordinator.startSync(copy.host, action)
      this.count(action)
    }
    const running = HOSTS.filter((host) => coordinator.copies[host].running !== null)
    for (const host of running.filter(() => work === null || this.random() < 0.4)) this.finishSync(host)
    if (work === null && running.length === 0) return false
    this.witness.checkPromises(coordinator)
    return true
  }

  /** With `mayStop`, the next event can come while work is under way. */
  private run(mayStop: boolean): void {
    for (let steps = 0; this.step(); steps += 1) {
      if (steps > MAX_STEPS) throw new BrokenPromise('the work never ends')
      if (mayStop && this.random() < 0.05) return
    }
  }

  private advance(ms: number): void {
    this.witness.realNow += ms
    Object.assign(this.unasked, { data: 0, logs: 0 })
  }

  private restart(disk: Disk = this.coordinator.disk): void {
    this.epoch += 1
    this.advance(60_000)
    this.coordinator = new ModelCoordinator(this.catalog, disk)
  }

  private changeClaim(kind: string, claim: ClaimName): void {
    const { coordinator } = this
    const volume = this.volumes[claim]
    this.lastChunk += 1
    this.unasked[claim] = 0
    if (kind === 'write')
      Object.assign(volume, { chunks: [...volume.chunks.slice(-1), this.lastChunk], bytes: FULL_BYTES })
    if (kind === 'empty') Object.assign(volume, { chunks: [], bytes: 0 })
    if (kind === 'recreate') {
      const data =
        this.random() < 0.5 ? { chunks: [], bytes: 0 } : { chunks: [this.lastChunk], bytes: FULL_BYTES }
      this.volumes[claim] = { name: `v${String(this.lastChunk)}`, ...data }
    }
    if (kind === 'request') coordinator.requested.add(claim)
    const accepted = kind === 'accept' ? withSizeAccepted(coordinator.historyOf(claim)) : null
    if (accepted === null) return
    coordinator.record(accepted)
    this.witness.seeAcceptance(accepted.snapshot)
  }

  private repeat(times: number, step: () => void): void {
    for (let count = 0; count < times; count += 1) {
      step()
      this.run(true)
    }
  }

  private wait(backups: number, gapMs: number): void {
    this.repeat(backups, () => this.advance(gapMs))
    const intervalMs = this.ownSchedule?.intervalMs
    if (intervalMs !== undefined) this.repeat(SHORT_WAITS, () => this.advance(intervalMs))
  }

  private shrink(claim: ClaimName, share: number): void {
    const volume = this.volumes[claim]
    volume.bytes = Math.round(volume.bytes * share)
    this.advance(6 * HOUR_MS)
  }

  private changeSpec(event: Extract<VolumeEvent, { kind: 'apply' }> | null): void {
    const { now, epoch, coordinator } = this
    if (event !== null) {
      this.spec.approve(
        event.counts,
        { now, epoch },
        coordinator.backups.map(({ at }) => at),
      )
      this.witness.seeApproval(coordinator, event.counts)
    }
    if (event?.isCancelled === true) return
    this.spec.finishRun(now)
    this.witness.seeFinishedRun()
  }

  private loseData(event: VolumeEvent): void {
    const { disk } = this.coordinator
    if (event.kind === 'wipe-host') {
      this.stores[event.host].clear()
      this.wiped.add(event.host)
    }
    if (event.kind === 'lose-pack') {
      const packs = [...disk.store].filter((file) => file.startsWith('data/'))
      disk.store.delete(packs[Math.floor(event.pick * packs.length)] ?? '')
    }
    if (event.kind === 'recover') {
      this.local = event.host
      this.offline.delete(event.host)
      this.limits.disk = event.files ?? Infinity
      this.restart({ ...disk, store: new Set(), deleted: [], remembered: new Set(), isFetching: true })
    }
    this.witness.seeLoss(this.coordinator)
  }

  private disturb(event: VolumeEvent): void {
    if (event.kind === 'jump') {
      this.clockError += event.ms
      this.witness.jumps += 1
    }
    if (['jump', 'restart'].includes(event.kind)) this.restart()
    if (event.kind === 'toggle-host' && !this.offline.delete(event.host)) this.offline.add(event.host)
    if (event.kind === 'interrupt-copy') this.limits.copy = event.files
    if (event.kind === 'fill-disk') this.limits.disk = event.files
    if (event.kind === 'free-disk') this.limits.disk = Infinity
    if (event.kind === 'junk')
      for (const type of ['data', 'index']) this.stores['node-2'].add(`${this.catalog.name(type)}-junk`)
  }

  apply(event: VolumeEvent): void {
    if (event.kind === 'wait') this.wait(event.backups, event.gapMs)
    else if (event.kind === 'burst')
      this.repeat(event.requests, () => this.changeClaim('request', event.claim))
    else if (event.kind === 'shrink') this.repeat(event.backups, () => this.shrink(event.claim, event.share))
    else if (event.kind === 'apply') this.changeSpec(event)
    else if (event.kind === 'hang') this.hanging.add(event.what)
    else if (event.kind === 'retry-run') this.changeSpec(null)
    else if ('claim' in event) this.changeClaim(event.kind, event.claim)
    else if (['wipe-host', 'lose-pack', 'recover'].includes(event.kind)) this.loseData(event)
    else this.disturb(event)
    this.run(true)
    this.checkLosses()
  }

  /** No statement can allow for damage that no check has found yet. */
  private checkLosses(): void {
    const { catalog, coordinator, volumes, now, witness } = this
    const holder = this.local === 'node-1' ? 'node-2' : 'node-1'
    if (witness.hasUnseenLoss || !isChecked(coordinator.repository) || this.wiped.has(holder)) return
    const site = { catalog, coordinator, holder, store: this.stores[holder], volumes, now } as const
    for (const isCoordinatorLost of [false, true])
      if (checkLoss(site, isCoordinatorLost, (backup) => witness.realTimeOf(backup)) > 0) this.count('loss')
  }

  /** Once every fault is over, everything that is listed restores from the coordinator and from its copy. */
  heal(): void {
    this.offline.clear()
    this.hanging.clear()
    Object.assign(this.limits, { copy: Infinity, disk: Infinity })
    for (const ms of [2 * HOUR_MS, DAY_MS]) {
      this.advance(ms)
      this.run(false)
    }
    const { repository, backups, disk, copies } = this.coordinator
    const listed = backups.filter(({ snapshot }) => !repository.incomplete.has(snapshot))
    const holder = this.local === 'node-1' ? 'node-2' : 'node-1'
    if (!isCopyCurrent(repository, copies[holder])) throw new BrokenPromise("the copy isn't current")
    for (const store of [disk.store, this.stores[holder]])
      if (this.catalog.restores(store, listed).includes(false))
        throw new BrokenPromise("a listed backup doesn't restore")
    if (repository.incomplete.size === 0 && Math.abs(this.now - disk.prunedAt) >= DAY_MS)
      throw new BrokenPromise('nothing is pruned')
  }
}

export type Outcome = { readonly broken: string | null; readonly counts: ReadonlyMap<string, number> }

export const runSequence = (sequence: VolumeSequence): Outcome => {
  const site = new ModelSite(sequence)
  const done: VolumeEvent[] = []
  try {
    for (const event of [{ kind: 'wait', backups: 1, gapMs: 0 } as const, ...sequence.events]) {
      done.push(event)
      site.apply(event)
    }
    site.heal()
    return { broken: null, counts: site.counts }
  } catch (error) {
    if (!(error instanceof BrokenPromise)) throw error
    const events = done
      .map((event) =>
        Object.values(event)
          .map((value) => JSON.stringify(value))
          .join(' '),
      )
      .join(', ')
    return {
      broken: `seed ${String(sequence.seed)}: ${error.message}, after: ${events}`,
      counts: site.counts,
    }
  }
}
