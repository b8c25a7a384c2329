import { DroverError } from '@drover/protocol'
import { claimNameOf } from '@drover/protocol/volumes'
import { containerOf } from '../../core/kubernetes/workload-pods.ts'
import { type ClaimPod, PvSchema, RESTORE_ANNOTATION, VOLUMES_PATH } from '../../core/volumes/claims.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { poll } from '../../host/poll.ts'
import { readObject } from '../../host/read/kube-objects.ts'
import { DUMP_FILE } from '../../host/restic.ts'
import { changeObject } from '../kubernetes/admin-api.ts'
import { blocked, type StepContext, type StepModule } from '../shared/step.ts'
import { execArguments, findReadyPod, noReadyPod } from './claim-pods.ts'
import { runRestic } from './restic.ts'

type Context = StepContext<'volume.load'>

/** Without a readiness probe, a database's pod is ready while it still initialises its empty volume. */
const STABLE_SECONDS = 15
const MAX_WAIT_SECONDS = 900

const readProgress = async (host: HostReader, { params }: Context): Promise<string | undefined> =>
  (await readObject(host, `${VOLUMES_PATH}/${params.volume}`, PvSchema))?.metadata.annotations[
    RESTORE_ANNOTATION
  ]

const recordProgress = (host: HostWriter, { params }: Context, progress: string): Promise<void> =>
  changeObject(host, {
    method: 'PATCH',
    path: `${VOLUMES_PATH}/${params.volume}`,
    body: { metadata: { annotations: { [RESTORE_ANNOTATION]: progress } } },
  })

const waitForStablePod = async (
  host: HostReader,
  { params, signal, reportProgress }: Context,
): Promise<ClaimPod> => {
  let container: string | undefined = undefined
  let seconds: number = 0
  reportProgress(`waiting for a ready pod that mounts ${claimNameOf(params.claim)}`)
  const stable = await poll(host, { intervalMs: 1000, retries: MAX_WAIT_SECONDS, signal }, async () => {
    const pod = await findReadyPod(host, params.claim)
    seconds = pod !== undefined && containerOf(pod) === container ? seconds + 1 : 0
    container = pod && containerOf(pod)
    return seconds >= STABLE_SECONDS ? pod : undefined
  })
  if (stable === undefined) throw noReadyPod(params.claim)
  return stable
}

export const volumeLoadStep: StepModule<'volume.load'> = {
  kind: 'volume.load',
  check: async (host, context) => {
    const progress = await readProgress(host, context)
    if (progress === 'complete') return { is: 'satisfied', message: 'the dump is loaded' }
    if (progress === 'empty') return { is: 'needed', message: 'the volume is empty' }
    // Loading a partly loaded dump again could duplicate rows.
    const again = `drover volume restore ${context.order.cluster} ${claimNameOf(context.params.claim)}`
    return blocked(
      'volume.workload',
      `the dump was only partly loaded. To start over on an empty volume: ${again}`,
    )
  },
  apply: async (host, context) => {
    const { claim, snapshot, load } = context.params
    const to = execArguments(await waitForStablePod(host, context), claim, load)
    await recordProgress(host, context, 'loading')
    context.reportProgress('loading the dump')
    await runRestic(host, context, { args: ['dump', snapshot, DUMP_FILE], isLowPriority: false, to })
    await recordProgress(host, context, 'complete')
    return null
  },
  verify: async (host, context) => {
    if ((await readProgress(host, context)) === 'complete') return {}
    throw new DroverError('volume.workload', `the volume ${context.params.volume} has disappeared`)
  },
  undo: 'irreversible',
}
