// Turns the outcomes of an approved recovery into new volumes, as the hosts and the backups become ready. The
// planner sends their steps.
import { isDeepStrictEqual } from 'node:util'
import {
  createMessage,
  errorMessageOf,
  formatNameList,
  type RequestOfKind,
  type Time,
} from '@drover/protocol'
import { formatSize } from '@drover/protocol/summary'
import { type ClaimOutcome, claimNameOf } from '@drover/protocol/volumes'
import { recoveryRequestOf } from '../../core/planner/requests.ts'
import { CLAIMS_WAIT_KEY, isClaimPending } from '../../core/planner/restore/recover-volumes.ts'
import { isVolumeDone } from '../../core/planner/restore/restore-volumes.ts'
import { decideClaim, leaveClaim, outcomeOfLostClaim } from '../../core/volumes/claim-outcomes.ts'
import { storageFolderOf } from '../../core/volumes/policy.ts'
import { commit } from '../../fleet/commit.ts'
import { defineFeatureState, deleteKey } from '../../fleet/state/feature-state.ts'
import { observedClusterOf } from '../../fleet/state/observed-cluster.ts'
import { hostByName, openRequests } from '../../fleet/state/queries.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { RequestRow } from '../../store/requests.ts'
import { volumeHostsOf } from '../volumes/claim-groups.ts'
import { readClaims } from '../volumes/read-claims.ts'
import { volumeProgressOf } from '../volumes/run-progress.ts'
import type { VolumeJob } from '../volumes/run-step.ts'
import { fetchStateOf } from '../volumes/volume-copies.ts'
import { volumesOf } from '../volumes/volume-state.ts'
import {
  type BackedUpClaim,
  backedUpClaimsOf,
  FETCH_FAILED,
  lostMountedClaimsOf,
  uncertaintyOf,
} from './known-claims.ts'
import { placementOf, placeVolumes } from './place-volumes.ts'
import {
  asLostVolume,
  hasMountedVolume,
  type Item,
  itemInPlace,
  templateOf,
  volumeParamsFor,
} from '../volumes/volume-items.ts'

type Recovery = RequestOfKind<'recover'>['params']

/** A claim's state after one pass. `delay` says why it has neither a result nor a volume. */
type Advanced = { readonly outcome: ClaimOutcome; readonly item?: Item; readonly delay?: Recovery['delay'] }

const READ_INTERVAL_MS = 3_000

const readAtOf = defineFeatureState(() => new Map<string, Time>(), { onClusterDeleted: deleteKey })

const itemOf = (items: readonly Item[], { claim }: ClaimOutcome): Item | undefined =>
  items.find((item) => claimNameOf(item.claim) === claim)

/** A claim that is to start empty counts as having no backup. */
const claimsOf = ({ context: { state, now }, cluster }: VolumeJob, recovery: Recovery) => {
  const { claims } = recovery
  const source = { state, now: now() }
  const all = new Map(backedUpClaimsOf(source, cluster))
  for (const one of lostMountedClaimsOf(source, cluster, recovery))
    all.set(one.name, { ...one, host: undefined })
  for (const [name, one] of all)
    if (claims.some(({ claim, skipsBackup }) => claim === name && skipsBackup))
      all.set(name, { ...one, backup: undefined })
  return all
}

/** Records the volumes whose steps are done. One whose host has left the cluster needs another. */
const withProgress = ({ context: { state }, cluster }: VolumeJob, recovery: Recovery): Recovery => {
  const { work } = recovery
  if (work === undefined) return recovery
  const done = volumeProgressOf(state.runs.get(cluster.name))
  const volumes = work.volumes.filter(({ host }) => host in cluster.resolved.roles)
  const claims = recovery.claims.map((one): ClaimOutcome => {
    const item = itemOf(volumes, one)
    return isClaimPending(one) && item !== undefined && isVolumeDone(item, done)
      ? { ...one, result: 'done' }
      : one
  })
  return { ...recovery, claims, work: { ...work, volumes } }
}

const unbegunClaimsOf = ({ claims, work }: Recovery): readonly ClaimOutcome[] =>
  claims.filter((one) => isClaimPending(one) && itemOf(work?.volumes ?? [], one) === undefined)

/** Adds the lost claims that the plan couldn't know. */
const withFoundClaims = (job: VolumeJob, recovery: Recovery): Recovery => {
  if (recovery.isListed) return recovery
  const { state, now } = job.context
  const found = [...claimsOf(job, recovery).values()]
    .filter(({ name, loss }) => loss !== null && recovery.claims.every(({ claim }) => claim !== name))
    .filter(({ host }) => host === undefined || recovery.successors.includes(host.id))
    .map(({ name }): ClaimOutcome => ({ claim: name, outcome: 'unknown' }))
  const isListed = uncertaintyOf({ state, now: now() }, job.cluster) === null
  return { ...recovery, claims: [...recovery.claims, ...found], isListed }
}

const fetchDelayOf = ({ context: { state, now }, cluster }: VolumeJob): Recovery['delay'] => {
  const { failure } = fetchStateOf(state, cluster, now())
  return failure === null
    ? { reason: 'their backups are being fetched', isFailure: false }
    : { reason: FETCH_FAILED, isFailure: true }
}

const decide = (
  job: VolumeJob,
  recovery: Recovery,
  [one, seen]: readonly [ClaimOutcome, BackedUpClaim | undefined],
) => {
  const { context, cluster } = job
  const source = { state: context.state, now: context.now() }
  const uncertainty = uncertaintyOf(source, cluster)
  const { unfetched } = volumesOf(source.state, cluster)
  return decideClaim(one, cluster.name, {
    exists: seen?.claim !== undefined,
    isLost: (seen?.loss ?? null) !== null,
    backup: seen?.backup && {
      isDump: seen.backup.load !== null,
      isFetched: uncertainty === null && !unfetched.has(seen.backup.snapshot),
    },
    uncertainty,
    isRecreated: recovery.recreates.includes(one.claim),
    canBindFolder: itemOf(recovery.kept, one) !== undefined,
  })
}

const beginOn = ({ cluster }: VolumeJob, source: BackedUpClaim, host: HostRow | undefined): Advanced => {
  const outcome = outcomeOfLostClaim({ ...source, host: host?.name }, null)
  const isMounted = hasMountedVolume(source)
  const template = isMounted && source.claim ? source.claim.template : templateOf(source)
  if (host === undefined || template === undefined) {
    const reason = `no host has room for its ${formatSize(source.backup?.bytes ?? 0)}: free some space, or add a host`
    return { outcome: leaveClaim(outcome, cluster.name, reason) }
  }
  const item = itemInPlace(cluster, { ...source, template }, host)
  return { outcome, item: { ...item, isLost: true, ...(isMounted && { mount: 'new' }) } }
}

/** Each claim goes to its planned host, unless its pods or its bytes turn out not to fit there. */
const begin = async (
  job: VolumeJob,
  recovery: Recovery,
  due: readonly ClaimOutcome[],
): Promise<Advanced[]> => {
  const { context, cluster } = job
  const all = claimsOf(job, recovery)
  const sources = due.flatMap((one) => {
    const source = all.get(one.claim)
    return source === undefined
      ? []
      : [{ one, source, preferred: hostByName(context.state, one.host ?? '')?.id }]
  })
  const hosts = volumeHostsOf(context.state, cluster)
  const { nodeOf } = observedClusterOf(context.state, cluster)
  const nodes = hosts.filter((host) => nodeOf(host) === 'ready' || nodeOf(host) === 'cordoned')
  const begun = recovery.claims.filter(isClaimPending).flatMap((one) => {
    const { host, storage = storageFolderOf(cluster.spec) } = itemOf(recovery.work?.volumes ?? [], one) ?? {}
    return host === undefined
      ? []
      : [{ name: one.claim, host, storage, bytes: all.get(one.claim)?.backup?.bytes ?? 0 }]
  })
  const volumes = sources.map(({ source, preferred }) => ({
    ...asLostVolume(cluster.spec, source),
    preferred,
  }))
  const placements = await placeVolumes(context, cluster, { volumes, hosts, nodes, begun })
  return sources
    .toSorted((a, b) => (a.source.backup?.bytes ?? 0) - (b.source.backup?.bytes ?? 0))
    .map(({ one, source }) => {
      const { host } = placementOf(placements, one.claim) ?? {}
      return host === undefined || nodes.includes(host)
        ? beginOn(job, source, host)
        : { outcome: one, delay: { reason: `the Node of ${host.name} isn't Ready yet`, isFailure: false } }
    })
}

const advanceClaims = async (job: VolumeJob, recovery: Recovery): Promise<readonly Advanced[]> => {
  const all = claimsOf(job, recovery)
  const due: ClaimOutcome[] = []
  const advanced: Advanced[] = []
  for (const one of unbegunClaimsOf(recovery)) {
    const decision = decide(job, recovery, [one, all.get(one.claim)])
    const item = itemOf(recovery.kept, one)
    if (decision === 'fetch') advanced.push({ outcome: one, delay: fetchDelayOf(job) })
    else if (decision !== 'begin') advanced.push({ outcome: decision })
    else if (item === undefined) due.push(one)
    else advanced.push({ outcome: one, item })
  }
  return [...advanced, ...(await begin(job, recovery, due))]
}

const readAndAdvance = async (job: VolumeJob, before: Recovery): Promise<Recovery> => {
  const { context, cluster } = job
  await readClaims(context, cluster)
  const error = volumesOf(context.state, cluster).read?.error ?? null
  if (error !== null) throw new Error(`the claims can't be read: ${error}`)
  const { delay: _delay, ...recovery } = withFoundClaims(job, before)
  const advanced = await advanceClaims(job, recovery)
  const added = advanced.flatMap(({ item }) => item ?? [])
  const delays = [...advanced.map((one) => one.delay), recovery.isListed ? undefined : fetchDelayOf(job)]
  const delay = delays.find((one) => one?.isFailure === true) ?? delays.find((one) => one !== undefined)
  const volumes = [...(recovery.work?.volumes ?? []), ...added]
  return {
    ...recovery,
    claims: recovery.claims.map(
      (one) => advanced.find(({ outcome }) => outcome.claim === one.claim)?.outcome ?? one,
    ),
    ...(added.length > 0 && { work: await volumeParamsFor(context, cluster, volumes) }),
    ...(delay && { delay }),
  }
}

const describeResults = (cluster: string, before: Recovery, { claims, work }: Recovery) => {
  const finished = claims.filter(
    (one, at) =>
      one.result === 'done' && before.claims[at]?.result === undefined && itemOf(work?.volumes ?? [], one),
  )
  return [...Map.groupBy(finished, ({ outcome }) => outcome === 'empty')].map(([isEmpty, own]) =>
    createMessage(isEmpty ? 'volumes.started-empty' : 'volumes.restored', {
      cluster,
      claims: formatNameList(own.map(({ claim }) => claim)),
    }),
  )
}

const save = ({ context }: VolumeJob, request: RequestRow & RequestOfKind<'recover'>, params: Recovery) =>
  context.withLock(async () => {
    if (context.state.requests.get(request.id) !== request || isDeepStrictEqual(params, request.params))
      return
    const { cluster } = request
    const events = describeResults(cluster, request.params, params).map((said) => ({
      at: context.now(),
      cluster,
      said,
    }))
    await commit(context, { requests: [{ ...request, params }], events })
    context.wake(cluster)
  })

/** Returns the volume task's work for a recovery whose run is ready for its claims, or null. */
export const recoveryWork = (job: VolumeJob): (() => Promise<void>) | null => {
  const { context, cluster } = job
  const { state } = context
  const waits = state.plans.get(cluster.name)?.waits ?? []
  if (!waits.some(({ key }) => key === CLAIMS_WAIT_KEY)) return null
  const request = recoveryRequestOf({ requests: openRequests(state, cluster.name) })
  if (request === undefined) return null
  const row = request as RequestRow & typeof request
  const params = withProgress(job, request.params)
  if (!isDeepStrictEqual(params, request.params)) return () => save(job, row, params)
  const sinceReadMs = Math.abs(context.now() - (readAtOf(state).get(cluster.name) ?? 0))
  if ((params.isListed && unbegunClaimsOf(params).length === 0) || sinceReadMs < READ_INTERVAL_MS) return null
  return async () => {
    const next = await readAndAdvance(job, params).catch((error: unknown) => ({
      ...params,
      delay: { reason: errorMessageOf(error), isFailure: true },
    }))
    readAtOf(state).set(cluster.name, context.now())
    await save(job, row, next)
  }
}
