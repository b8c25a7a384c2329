import { randomUUID } from 'node:crypto'
import { DroverError, errorMessageOf } from '@drover/protocol'
import { claimNameOf, type ClaimRef, partialClaimOf } from '@drover/protocol/volumes'
import type { FullPod } from '../../core/kubernetes/pod-spec.ts'
import { containerOf } from '../../core/kubernetes/workload-pods.ts'
import { RESTORE_ANNOTATION } from '../../core/volumes/claims.ts'
import { isLoadError } from '../../core/volumes/load-errors.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { poll } from '../../host/poll.ts'
import { DUMP_FILE } from '../../host/restic.ts'
import type { StepContext, StepModule } from '../shared/step.ts'
import { execArguments, findReadyPod, noReadyPod } from './claim-pods.ts'
import { hasLoadObjects, readLoadPod, removeLoadPod, startLoadPod } from './load-pod.ts'
import { newVolumeNameOf, patchVolume, readVolume } from './persistent-volume.ts'
import { runRestic } from './restic.ts'

type Context = StepContext<'volume.load'>

/** Without a readiness probe, a database's pod is ready while it still initialises its empty volume. */
const STABLE_SECONDS = 15
const MAX_WAIT_SECONDS = 900
const MAX_SHOWN_ERRORS = 3

/**
 * On a slow disk the initialisation takes longer than that. The official images open their TCP port only
 * afterwards, and `0A` is the state of a listening socket.
 */
const AWAIT_LISTENER = `n=0; until grep -qs ' 0A ' /proc/net/tcp /proc/net/tcp6 || [ $((n += 1)) -gt 180 ]; do sleep 1; done`

const readProgress = async (host: HostReader, { params }: Context): Promise<string | undefined> =>
  (await readVolume(host, await newVolumeNameOf(host, params)))?.metadata.annotations[RESTORE_ANNOTATION]

const recordProgress = async (host: HostWriter, { params }: Context, progress: string): Promise<void> =>
  patchVolume(host, await newVolumeNameOf(host, params), {
    metadata: { annotations: { [RESTORE_ANNOTATION]: progress } },
  })

/** Returns the claim that has the new volume during the load. */
const loadedClaimOf = ({ params }: Context): ClaimRef =>
  params.isolated === undefined ? params.claim : partialClaimOf(params)

const deletePartial = (context: Context): string => {
  const { namespace, name } = loadedClaimOf(context)
  return `kubectl delete pvc -n ${namespace} ${name}`
}

const podNotReady = (context: Context, problem = ''): DroverError => {
  const { params, order } = context
  if (params.isolated === undefined) return noReadyPod(params.claim, params.load)
  return new DroverError(
    'volume.load',
    `the temporary pod for the dump of ${claimNameOf(params.claim)} didn't become ready${problem && ` (${problem})`}. ` +
      `The claim is unchanged. Fix the cause in its workload, run ${deletePartial(context)}, and restore it again: ` +
      `drover volume restore ${order.cluster} ${claimNameOf(params.claim)} --backup ${params.snapshot.slice(0, 8)}`,
  )
}

const waitForStablePod = async (host: HostReader, context: Context): Promise<FullPod> => {
  const { params, signal, reportProgress } = context
  let container: string | undefined = undefined
  let seconds: number = 0
  let problem: string | undefined = undefined
  const stable = await poll(host, { intervalMs: 1000, retries: MAX_WAIT_SECONDS, signal }, async () => {
    const state = params.isolated === undefined ? null : await readLoadPod(host, context)
    if (state?.hasEnded === true) throw podNotReady(context, state.problem)
    problem = state?.problem
    reportProgress(`waiting for the database to start on the empty volume${problem ? `: ${problem}` : ''}`)
    const pod = await findReadyPod(host, loadedClaimOf(context), params.load)
    seconds = pod !== undefined && containerOf(pod) === container ? seconds + 1 : 0
    container = pod && containerOf(pod)
    return seconds >= STABLE_SECONDS ? pod : undefined
  })
  if (stable === undefined) throw podNotReady(context, problem)
  return stable
}

const incompleteLoad = (context: Context, cause: string): string => {
  const { params, order } = context
  const restore = `drover volume restore ${order.cluster} ${claimNameOf(params.claim)}`
  const failure = `the dump of ${claimNameOf(params.claim)} was only partly loaded: ${cause}`
  if (params.isolated === undefined) return `${failure}. To start over on an empty volume: ${restore}`
  const { name } = loadedClaimOf(context)
  return (
    `${failure}. The claim is unchanged, and what was loaded is in the claim ${name}. ` +
    `To delete it, run ${deletePartial(context)}, or to use it anyway: ${restore} --partial ${name}`
  )
}

const pipeDump = async (host: HostWriter, context: Context, pod: FullPod): Promise<void> => {
  const { snapshot, load } = context.params
  const shown: string[] = []
  let count = 0
  const onLine = (line: string): void => {
    if (!isLoadError(line)) return
    count += 1
    if (count <= MAX_SHOWN_ERRORS) shown.push(line.slice(0, 250))
  }
  // kubectl exec can lose the end of the output and still succeed.
  const trailer = randomUUID()
  const around = { hasInput: true, before: AWAIT_LISTENER, after: `echo ${trailer} >&2` }
  const to = { kubectl: execArguments(pod, loadedClaimOf(context), { ...load, ...around }), trailer, onLine }
  const command = { args: ['dump', snapshot, DUMP_FILE], isLowPriority: false, to }
  const failure = await runRestic(host, context, command).then(
    () => null,
    (error: unknown) => error,
  )
  if (failure === null && count === 0) return
  const more = count > shown.length ? `; and ${String(count - shown.length)} more` : ''
  const cause = count > 0 ? `${shown.join('; ')}${more}` : errorMessageOf(failure).slice(-700)
  // The coordinator repairs its backups after this code.
  const isDamaged = failure instanceof DroverError && failure.code === 'volume.damaged'
  throw new DroverError(isDamaged ? 'volume.damaged' : 'volume.load', incompleteLoad(context, cause))
}

const loadOnce = async (host: HostWriter, context: Context): Promise<void> => {
  const { isolated } = context.params
  const progress = await readProgress(host, context)
  if (progress === 'complete') return
  // Loading a partly loaded dump again could duplicate rows.
  if (progress === 'loading')
    throw new DroverError(
      'volume.load',
      incompleteLoad(context, 'an earlier attempt has failed or was interrupted'),
    )
  if (isolated !== undefined) await startLoadPod(host, context, isolated)
  const pod = await waitForStablePod(host, context)
  await recordProgress(host, context, 'loading')
  context.reportProgress('loading the dump')
  await pipeDump(host, context, pod)
  await recordProgress(host, context, 'complete')
}

export const volumeLoadStep: StepModule<'volume.load'> = {
  check: async (host, context) =>
    (await readProgress(host, context)) === 'complete' && !(await hasLoadObjects(host, context))
      ? { is: 'satisfied', message: 'the dump is loaded' }
      : { is: 'needed', message: "the dump isn't loaded, or its pod is still there" },
  apply: async (host, context) => {
    try {
      await loadOnce(host, context)
    } finally {
      if (context.params.isolated !== undefined) await removeLoadPod(host, context)
    }
    return null
  },
  verify: async (host, context) => {
    const { name } = loadedClaimOf(context)
    if (await hasLoadObjects(host, context))
      throw new DroverError('volume.workload', `the temporary pod ${name} doesn't end`)
    if ((await readProgress(host, context)) === 'complete') return {}
    throw new DroverError('volume.workload', `the volume ${context.params.volume} has disappeared`)
  },
  undo: 'irreversible',
}
