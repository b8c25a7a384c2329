// Creates the objects that `namespace.read` has kept. The first pass comes before the volumes get their data, and
// creates nothing that starts a pod. The final pass goes on in rounds until the application runs: each round
// tries what was refused before, and ties objects to their owners. Then it reads everything back.
import { DroverError, formatNameList, MINUTE_MS } from '@drover/protocol'
import type { WorkloadPod } from '@drover/protocol/health'
import type { NamespaceResult } from '@drover/protocol/volumes'
import pMap from 'p-map'
import { describeDifferences, describeMissingOwners } from '../../core/namespaces/differences.ts'
import { beginsInFirstPass, roleInFirstPass } from '../../core/namespaces/restore-order.ts'
import {
  controllerOf,
  isClaim,
  type OwnerReference,
  ownersOf,
  pathOf,
  type SavedObject,
  titleOf,
} from '../../core/namespaces/saved-object.ts'
import { countLoadBalancerAddresses } from '../../core/namespaces/service-addresses.ts'
import { truncateText } from '../../core/text.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { skipRepeatedMessages } from '../../host/poll.ts'
import { createClusterApi } from '../../host/read/addons/cluster-api.ts'
import { explainMissingPods } from '../../host/read/workload-pods.ts'
import type { StepContext, StepModule } from '../shared/step.ts'
import { createObject, isCreated } from './create-object.ts'
import { type Chunk, closeExport, type ExportIndex, readChunk, readExport } from './export-file.ts'
import { CONCURRENT_REQUESTS, hasRunningPod, readAddresses, readLive, readPodsByOwner } from './read-live.ts'
import { tieToOwners } from './tie-to-owners.ts'

type Context = StepContext<'namespace.restore'>

export const namespaceRestoreStep: StepModule<'namespace.restore'> = {
  check: async (host, context) => {
    const index = await readExport(host, context)
    const isDone =
      index.result !== undefined ||
      (context.params.pass === 'first' && (await isFirstPassDone(host, context, index)))
    return isDone
      ? { is: 'satisfied', message: 'the objects exist' }
      : { is: 'needed', message: 'objects are missing' }
  },
  apply: async (host, context) => {
    const index = await readExport(host, context)
    await (context.params.pass === 'first' ? runFirstPass : runFinalPass)(host, context, index)
    return null
  },
  verify: async (host, context) => {
    const { result } = await readExport(host, context)
    if (context.params.pass === 'first') return {}
    if (result === undefined) throw new DroverError('namespace.objects', "the objects weren't read back")
    return { restored: result }
  },
  undo: 'irreversible',
}

/** Only the coordinator can find out that a claim's retained volume has lost its data. */
const readObjects = async (
  host: HostReader,
  context: Context,
  chunk: Chunk,
): Promise<readonly SavedObject[]> =>
  (await readChunk(host, context, chunk)).map((saved) =>
    context.params.emptied?.includes(saved.object.metadata.name) === true
      ? { ...saved, volume: undefined }
      : saved,
  )

// The first pass.

/** What is refused here is tried again in the final pass. But nothing can be restored without the namespace. */
const runFirstPass = async (host: HostWriter, context: Context, { chunks }: ExportIndex): Promise<void> => {
  const addresses = await readAddresses(host)
  for (const chunk of chunks) {
    const due = await readDueInFirstPass(host, context, chunk)
    if (due.length > 0) context.reportProgress(`creating ${chunk.resource}`)
    const create = ({ saved, isHeld }: Due) => createObject(host, saved, { addresses, isHeld })
    const [refusal = null] = await pMap(due, create, { concurrency: CONCURRENT_REQUESTS })
    if (chunk.resource === 'namespaces' && refusal !== null)
      throw incompleteError(
        context,
        [`Namespace ${context.params.namespace} can't be created: ${refusal}`],
        [],
      )
  }
}

const isFirstPassDone = async (
  host: HostReader,
  context: Context,
  { chunks }: ExportIndex,
): Promise<boolean> => {
  for (const chunk of chunks)
    for (const { saved, isHeld } of await readDueInFirstPass(host, context, chunk))
      if (!isCreated(saved, await readLive(host, saved), isHeld)) return false
  return true
}

type Due = { readonly saved: SavedObject; readonly isHeld: boolean }

const readDueInFirstPass = async (
  host: HostReader,
  context: Context,
  chunk: Chunk,
): Promise<readonly Due[]> =>
  (beginsInFirstPass(chunk.resource) ? await readObjects(host, context, chunk) : []).flatMap((saved) => {
    const role =
      creatorOf(saved, context) === 'this step' ? roleInFirstPass(saved, context.params.dumps) : 'left'
    return role === 'left' ? [] : { saved, isHeld: role === 'held' }
  })

/**
 * An operator would take an empty claim that it finds for one with its data, so it creates such a claim
 * itself.
 */
const creatorOf = (
  saved: SavedObject,
  { params }: Context,
): 'this step' | 'volume.bind' | 'its controller' => {
  if (!isClaim(saved)) return 'this step'
  if (saved.isBound || params.restored.includes(saved.object.metadata.name)) return 'volume.bind'
  return saved.volume === undefined && controllerOf(saved.object) !== undefined
    ? 'its controller'
    : 'this step'
}

// The final pass.

const ROUND_MS = 1000
const MAX_WAIT_MS = 10 * MINUTE_MS
/** Once the workloads run, a webhook's endpoints, an owner or a load balancer get this long. */
const GRACE_MS = 30_000
/**
 * How long an owner without a ready pod has to adopt its objects. Some operators refuse a Secret that they
 * don't own. But CloudNativePG recognises a restore by a claim without an owner, and never starts if it is
 * tied too early.
 */
const ADOPTION_MS = { claim: 2 * MINUTE_MS, other: 15_000 }

/** What the rounds have achieved, by the objects' paths. */
type Progress = {
  /** The chunks with an object that isn't complete. */
  open: readonly Chunk[]
  readonly created: Set<string>
  readonly complete: Set<string>
  /** The created objects that had a ready pod, with their names. */
  readonly workloads: Map<string, string>
  /** When each owner was first seen. */
  readonly ownersSeenAt: Map<string, number>
  /** Of the last round. */
  refusals: readonly string[]
  pods: ReadonlyMap<string, readonly WorkloadPod[]>
}

const runFinalPass = async (host: HostWriter, context: Context, index: ExportIndex): Promise<void> => {
  const { elapsed, signal } = context
  const report = skipRepeatedMessages(context.reportProgress)
  const progress: Progress = {
    open: index.chunks,
    created: new Set(),
    complete: new Set(),
    workloads: new Map(),
    ownersSeenAt: new Map(),
    refusals: [],
    pods: new Map(),
  }
  const stoppedWorkloads = () =>
    [...progress.workloads].filter(([path]) => !hasRunningPod(progress.pods.get(path)))

  await runRound(host, context, index, progress, false)
  const endsAt = elapsed() + MAX_WAIT_MS
  for (let changedAt = elapsed(); elapsed() < endsAt && !signal.aborted;) {
    const stopped = stoppedWorkloads().map(([, title]) => title)
    if (stopped.length > 0) changedAt = elapsed()
    else if (progress.open.length === 0 || elapsed() - changedAt > GRACE_MS) break
    report(describeWait(stopped, progress.refusals))
    await host.pause(ROUND_MS)
    const before = progress.created.size
    await runRound(host, context, index, progress, false)
    if (progress.created.size > before) changedAt = elapsed()
  }
  // Otherwise a retry may still bring an owner, or its operator.
  if (progress.refusals.length === 0 && stoppedWorkloads().length === 0)
    await runRound(host, context, index, progress, true)

  report('reading the objects back')
  const result = await readBack(host, context, index, progress)
  const problems = [...progress.refusals]
  for (const [path, title] of stoppedWorkloads().slice(0, MAX_SHOWN_PROBLEMS)) {
    const workload = title.replace(' ', ` ${context.params.namespace}/`)
    const cause = await explainMissingPods(createClusterApi(host), workload, progress.pods.get(path) ?? [])
    problems.push(`${title} doesn't run: ${cause}`)
  }
  if (problems.length > 0) throw incompleteError(context, problems, result.differences)
  await closeExport(host, context, result)
}

const describeWait = (stopped: readonly string[], refusals: readonly string[]): string => {
  if (stopped.length > 0) return `waiting for ${formatNameList(stopped)}`
  return refusals.length > 0 ? `trying again: ${refusals[0] ?? ''}` : 'waiting for owners and load balancers'
}

const runRound = async (
  host: HostWriter,
  context: Context,
  { resources }: ExportIndex,
  progress: Progress,
  isLastChance: boolean,
): Promise<void> => {
  const { created, complete, ownersSeenAt } = progress
  const isFirstRound = created.size === 0 && progress.refusals.length === 0
  const hasServices = progress.open.some(({ resource }) => resource === 'services')
  const addresses = hasServices ? await readAddresses(host) : { addresses: new Map() }
  const refusals: string[] = []
  /** An owner that missed its Secret would generate another one. By the owner's old UID. */
  const awaited = new Map<string, string>()

  const isSettledFor =
    (saved: SavedObject) =>
    (path: string, { apiVersion }: OwnerReference): boolean => {
      const isCustom = apiVersion.includes('.')
      const waitedMs = context.elapsed() - ownersSeenAt.getOrInsert(path, context.elapsed())
      return (
        !isCustom ||
        hasRunningPod(progress.pods.get(path)) ||
        waitedMs > ADOPTION_MS[isClaim(saved) ? 'claim' : 'other']
      )
    }

  const advance = async (saved: SavedObject): Promise<void> => {
    const path = pathOf(saved)
    const creator = creatorOf(saved, context)
    if (creator === 'this step' && !created.has(path)) {
      const missed = awaited.get(saved.object.metadata.uid ?? '')
      const refusal = missed ? `it waits for its ${missed}` : await createObject(host, saved, { addresses })
      if (refusal !== null) {
        refusals.push(`${titleOf(saved)} can't be created: ${refusal}`)
        for (const uid of saved.precedes ?? []) awaited.set(uid, titleOf(saved))
        return
      }
    }
    if (creator !== 'its controller') created.add(path)
    if (saved.hadPods) progress.workloads.set(path, titleOf(saved))
    const tying = {
      resources,
      isSettled: isSettledFor(saved),
      isLastChance,
      isUnmarked: creator === 'volume.bind',
    }
    if (ownersOf(saved.object).length > 0 && !(await tieToOwners(host, saved, tying))) return
    if (!(await lacksItsAddress(host, saved))) complete.add(path)
  }

  const open: Chunk[] = []
  for (const chunk of progress.open) {
    const objects = await readObjects(host, context, chunk)
    if (isFirstRound) context.reportProgress(`creating ${chunk.resource}`)
    const isOpen = (saved: SavedObject): boolean => !complete.has(pathOf(saved))
    await pMap(objects.filter(isOpen), advance, { concurrency: CONCURRENT_REQUESTS })
    if (objects.some(isOpen)) open.push(chunk)
  }
  progress.open = open
  progress.refusals = refusals
  if (progress.workloads.size > 0)
    progress.pods = await readPodsByOwner(host, context.params.namespace, resources)
}

const lacksItsAddress = async (host: HostReader, saved: SavedObject): Promise<boolean> => {
  const before = saved.resource.name === 'services' ? countLoadBalancerAddresses(saved.object) : 0
  const live = before > 0 ? await readLive(host, saved) : null
  return live !== null && countLoadBalancerAddresses(live) < before
}

const MAX_DIFFERENCES = 200

const readBack = async (
  host: HostReader,
  context: Context,
  { chunks, leftOut }: ExportIndex,
  { created }: Progress,
): Promise<NamespaceResult> => {
  const addresses = await readAddresses(host)
  const kinds: Record<string, number> = {}
  const differences = [...leftOut]
  const compare = async (saved: SavedObject): Promise<readonly string[]> => {
    const live = await readLive(host, saved)
    if (live !== null) kinds[saved.resource.kind] = (kinds[saved.resource.kind] ?? 0) + 1
    // A claim with restored data has a new volume, and the manifest that its backup has recorded.
    const phrases =
      live !== null && creatorOf(saved, context) === 'volume.bind'
        ? describeMissingOwners(saved, live)
        : describeDifferences(saved, live, addresses)
    return phrases.map((phrase) => truncateText(`${titleOf(saved)} ${phrase}`, 500))
  }
  for (const chunk of chunks) {
    const objects = (await readObjects(host, context, chunk)).filter((saved) => created.has(pathOf(saved)))
    differences.push(...(await pMap(objects, compare, { concurrency: CONCURRENT_REQUESTS })).flat())
  }
  const more = differences.splice(MAX_DIFFERENCES).length
  return { kinds, differences: more > 0 ? [...differences, `and ${String(more)} more`] : differences }
}

const MAX_SHOWN_PROBLEMS = 5

const incompleteError = (
  { params, order }: Context,
  problems: readonly string[],
  differences: readonly string[],
): DroverError => {
  const more = problems.length - MAX_SHOWN_PROBLEMS
  const shown = problems.slice(0, MAX_SHOWN_PROBLEMS).map((problem) => truncateText(problem, 340))
  return new DroverError(
    'namespace.objects',
    `${params.namespace} isn't complete. ${[...shown, ...(more > 0 ? [`and ${String(more)} more`] : [])].join('; ')}. ` +
      `Fix the cause, and run drover retry ${String(order.run)}`,
    { evidence: differences.join('\n') },
  )
}
