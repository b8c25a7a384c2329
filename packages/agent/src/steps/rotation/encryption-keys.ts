import { DroverError, k3sUnitOf, KEY_ROTATION_STAGES } from '@drover/protocol'
import * as z from 'zod'
import { parseJsonAs } from '../../core/json.ts'
import type { HostWriter } from '../../host/host.ts'
import type { StepContext } from '../shared/step.ts'
import { describeSupervisorResponse, readServerToken } from '../k3s/token-list.ts'
import { poll } from '../../host/poll.ts'
import { readK3sLog } from '../../host/read/k3s-fault.ts'
import { waitUntilK3sUp } from '../k3s/wait-until-up.ts'
import { checkQuorumForRestart } from '../preconditions/etcd.ts'

export type StageContext = Pick<StepContext<'k3s.rotate'>, 'elapsed' | 'signal' | 'reportProgress'>

const UNIT = k3sUnitOf('server')

/**
 * Two minutes of polls without an event. k3s normally logs an event for every 50 Secrets, which is about
 * every ten seconds.
 */
const MAX_SILENT_POLLS = 60

const isEvent = (line: string): boolean => /Secrets(?:Progress|UpdateError)/.test(line)

/**
 * Only a restart returns k3s to the previous rotation stage. Forcing the re-encryption request instead could
 * remove two keys.
 */
const restart = async (host: HostWriter, context: StageContext, cursor: string): Promise<void> => {
  const blocker = await checkQuorumForRestart(host)
  if (blocker !== null) throw new DroverError(blocker.code, blocker.message)
  context.reportProgress('re-encryption has stopped; restarting k3s to begin it again')
  await host.units.restart(UNIT)
  await waitUntilK3sUp(host, context, { role: 'server', cursor, restarts: 0 })
}

/**
 * Returns a function to call at each poll while k3s reports that it is re-encrypting Secrets. After an error,
 * k3s only logs an event and stays in that stage forever, so the function throws the logged error. If k3s
 * makes no progress, the function restarts it once.
 */
const watchReencryption = async (host: HostWriter, context: StageContext): Promise<() => Promise<void>> => {
  let { cursor } = await host.units.log(UNIT, '')
  let silentPolls = 0
  let hasRestarted = false
  return async () => {
    const log = await readK3sLog(host, 'server', { after: cursor, isWanted: isEvent })
    cursor = log.cursor
    const failure = log.lines.find((line) => line.includes('SecretsUpdateError'))
    if (failure !== undefined) {
      const error = /failed to update secret: ((?:[^"\\]|\\.)*)/.exec(failure)?.[1] ?? failure
      const message = `k3s couldn't re-encrypt a Secret: ${error.replaceAll(/\\(.)/g, '$1')}`
      throw new DroverError('k3s.keys', message, { evidence: failure })
    }
    silentPolls = log.lines.length > 0 ? 0 : silentPolls + 1
    if (silentPolls < MAX_SILENT_POLLS) return
    if (hasRestarted)
      throw new DroverError('k3s.keys', 'k3s has stopped re-encrypting Secrets, also after a restart')
    silentPolls = 0
    hasRestarted = true
    await restart(host, context, cursor)
  }
}

/** The three stages of k3s's key rotation: the value to request, and the reported stages that mean it is done. */
const ROTATION_STAGES = [
  { stage: 'prepare', done: ['prepare', 'rotate'] },
  { stage: 'rotate', done: ['rotate'] },
  { stage: 'reencrypt_active', done: ['reencrypt_finished'] },
] as const

const StatusSchema = z.object({ stage: z.string(), hashmatch: z.boolean().default(false) })
const UNKNOWN_STATUS = { stage: 'no stage', hashmatch: false }

const POLL_INTERVAL_MS = 2000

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
    const response = await host.kube.changeShared({ path: '/v1-k3s/encrypt/status', token })
    const status = parseJsonAs(StatusSchema, response?.body ?? '') ?? UNKNOWN_STATUS
    if (done.includes(status.stage)) return true
    if (status.stage === 'reencrypt_active') await watch()
    else if (status.hashmatch)
      last = describeSupervisorResponse(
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
