import { DroverError, KEY_STAGES } from '@drover/protocol'
import * as z from 'zod'
import { jsonAs } from '../../core/parse/json-as.ts'
import type { HostWriter } from '../../host/host.ts'
import type { LoopbackAnswer } from '../../host/loopback.ts'
import type { StepContext } from '../step.ts'
import { ownToken } from './token-list.ts'

/**
 * The three stages of k3s's key rotation: the value to request, and the reported stages that mean it is done.
 */
const CHANGES = [
  { stage: 'prepare', done: ['prepare', 'rotate'] },
  { stage: 'rotate', done: ['rotate'] },
  { stage: 'reencrypt_active', done: ['reencrypt_finished'] },
] as const

const StatusSchema = z.object({ stage: z.string(), hashmatch: z.boolean().default(false) })
const UNKNOWN = { stage: 'no stage', hashmatch: false }

const PAUSE = 2000

const told = (answer: LoopbackAnswer | null): string =>
  answer === null ? 'no answer' : `${String(answer.status)} ${answer.body}`

/**
 * Runs one stage of k3s's secrets encryption key rotation. k3s refuses until all servers have picked up the
 * previous stage, and re-encrypts in the background, so progress is taken from the stage it reports.
 */
export const changeKeys = async (
  host: HostWriter,
  { signal, say }: Pick<StepContext<'k3s.rotate'>, 'signal' | 'say'>,
  to: number,
): Promise<void> => {
  const { stage, done } = CHANGES[(to - 1) % KEY_STAGES] ?? CHANGES[0]
  const token = await ownToken(host)
  let last = ''
  while (!signal.aborted) {
    const answer = await host.kube.changeShared({ path: '/v1-k3s/encrypt/status', token })
    const status = jsonAs(StatusSchema, answer?.body ?? '') ?? UNKNOWN
    if (done.some((one) => one === status.stage)) return
    if (status.hashmatch && status.stage !== 'reencrypt_active')
      last = told(await host.kube.changeShared({ path: '/v1-k3s/encrypt/config', body: { stage }, token }))
    say(`k3s is at ${status.stage}`)
    await host.pause(PAUSE)
  }
  throw new DroverError('k3s.keys', `k3s doesn't change its encryption keys: ${stage}`, { evidence: last })
}
