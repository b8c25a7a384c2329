import { DroverError, KEY_ROTATION_STAGES } from '@drover/protocol'
import * as z from 'zod'
import { parseJsonAs } from '../../core/parse/json.ts'
import type { HostWriter } from '../../host/host.ts'
import type { LoopbackResponse } from '../../host/loopback.ts'
import type { StepContext } from '../shared/step.ts'
import { readServerToken } from '../k3s/token-list.ts'
import { watchReencryption } from './watch-reencryption.ts'
import { poll } from '../../host/poll.ts'

/** The three stages of k3s's key rotation: the value to request, and the reported stages that mean it is done. */
const ROTATION_STAGES = [
  { stage: 'prepare', done: ['prepare', 'rotate'] },
  { stage: 'rotate', done: ['rotate'] },
  { stage: 'reencrypt_active', done: ['reencrypt_finished'] },
] as const

const StatusSchema = z.object({ stage: z.string(), hashmatch: z.boolean().default(false) })
const UNKNOWN_STATUS = { stage: 'no stage', hashmatch: false }

const POLL_INTERVAL_MS = 2000

export type StageContext = Pick<StepContext<'k3s.rotate'>, 'elapsed' | 'signal' | 'reportProgress'>

export const describeResponse = (answer: LoopbackResponse | null): string =>
  answer === null ? 'no answer' : `${String(answer.status)} ${answer.body}`

/**
 * Runs one stage of k3s's secrets encryption key rotation. k3s refuses until all servers have picked up the
 * previous stage, and re-encrypts in the background, so progress is taken from the stage it reports.
 */
export const runEncryptionStage = async (
  host: HostWriter,
  { elapsed, signal, reportProgress }: StageContext,
  { stage, done }: { readonly stage: string; readonly done: readonly string[] },
): Promise<void> => {
  const token = await readServerToken(host)
  const watch = await watchReencryption(host, { elapsed, signal, reportProgress })
  let last = ''
  await poll(host, { intervalMs: POLL_INTERVAL_MS }, async () => {
    if (signal.aborted)
      throw new DroverError('k3s.keys', `k3s doesn't change its encryption keys: ${stage}`, {
        evidence: last,
      })
    const answer = await host.kube.changeShared({ path: '/v1-k3s/encrypt/status', token })
    const status = parseJsonAs(StatusSchema, answer?.body ?? '') ?? UNKNOWN_STATUS
    if (done.includes(status.stage)) return true
    if (status.stage === 'reencrypt_active') await watch()
    else if (status.hashmatch)
      last = describeResponse(
        await host.kube.changeShared({ path: '/v1-k3s/encrypt/config', body: { stage }, token }),
      )
    reportProgress(`k3s is at ${status.stage}`)
    return false
  })
}

export const advanceEncryptionKeyRotation = (
  host: HostWriter,
  context: StageContext,
  to: number,
): Promise<void> =>
  runEncryptionStage(host, context, ROTATION_STAGES[(to - 1) % KEY_ROTATION_STAGES] ?? ROTATION_STAGES[0])
