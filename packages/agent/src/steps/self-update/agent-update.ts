import { DroverError, type Json } from '@drover/protocol'
import { AGENT_LAYOUT, AGENT_TRIAL_SECONDS } from '@drover/protocol/agent-update'
import * as z from 'zod'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, joinPath } from '../../host/path.ts'
import { poll } from '../../host/poll.ts'
import { readCurrentRelease } from '../../host/read/agent-release.ts'
import { armTimer, disarmTimer, isTimerArmed, rollBack, type Trial } from './rollback-timer.ts'
import { stageRelease, STAGING_FOLDER } from './stage-release.ts'
import { awaitConnection, releaseFolderOf, switchRelease } from './switch-release.ts'
import { assertInstallable, targetOf } from './verify-release.ts'
import { undoDirOf } from '../shared/rollback-copies.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'

// After a power cut, the new release resumes this step from the old one's journal. So the notes, and the names
// of the timer and its marker, must stay as they are.

type Context = StepContext<'agent.update'>

const markerOf = ({ order }: Context): AbsolutePath => joinPath(undoDirOf(order), 'rolled-back')

const trialOf = (context: Context, notes: Json): Trial => ({
  from: z.object({ from: z.string() }).parse(notes).from,
  to: targetOf(context.params).id,
  marker: markerOf(context),
})

const trialFailure = async (host: HostReader, to: string, fault: string): Promise<DroverError> => {
  const { lines } = await host.units.log(AGENT_LAYOUT.unit, '')
  return new DroverError('update.failed', `${to} ${fault}`, { evidence: lines.slice(-30).join('\n') })
}

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const { id } = targetOf(context.params)
  const current = await readCurrentRelease(host)
  const fault = await host.files.text(markerOf(context))
  if (fault !== null) throw await trialFailure(host, id, fault)
  if (current === null) return blocked('update.release', `${AGENT_LAYOUT.current} isn't a link to a release`)
  if (current === id)
    return (await isTimerArmed(host))
      ? { is: 'partial', message: `${id} isn't confirmed yet` }
      : { is: 'satisfied', message: `${id} is installed` }
  // Expiry is checked against the host's own clock, because the coordinator isn't trusted here. The order's
  // timestamp can only move the time forward.
  await assertInstallable(host, context.params, {
    current,
    now: Math.max(Date.now(), context.order.createdAt),
  })
  return { is: 'needed', message: `${current} is installed` }
}

/**
 * Waits for steps from the other queues, such as backup transfers and restore drills. Steps for the cluster
 * share this step's queue, so they can't be running.
 */
const awaitOtherSteps = async (
  host: HostReader,
  { order, signal, reportProgress }: Context,
): Promise<void> => {
  const args = ['list-units', '--plain', '--no-legend', '--state=active,activating', 'drover-step-*']
  await poll(host, { intervalMs: 2000, signal }, async () => {
    const units = (await host.tools.read('systemctl', args)).stdout.match(/^drover-step-\S+/gm) ?? []
    const other = units.find((unit) => !unit.includes(order.id))
    if (other !== undefined) reportProgress(`waiting for ${other} to end`)
    return other === undefined
  })
}

const apply = async (host: HostWriter, context: Context, notes: Json): Promise<Json> => {
  const trial = trialOf(context, notes)
  const target = targetOf(context.params)
  let downloadedBytes = 0
  if ((await readCurrentRelease(host)) !== trial.to) {
    await disarmTimer(host)
    downloadedBytes = await stageRelease(host, context, { target, current: trial.from })
    await awaitOtherSteps(host, context)
  }
  // After a reboot, the timer has been counting since the boot. It mustn't fire while the agent restarts.
  await armTimer(host, trial)
  context.reportProgress(`waiting for ${trial.to} to connect`)
  await switchRelease(host, trial.to)
  const fault = await awaitConnection(host, AGENT_TRIAL_SECONDS.connect)
  if (fault !== null) throw await trialFailure(host, trial.to, fault)
  await disarmTimer(host)
  return downloadedBytes
}

export const agentUpdateStep: StepModule<'agent.update'> = {
  check,
  note: async (host) => ({ from: await readCurrentRelease(host) }),
  apply,
  verify: async (host, { params }, receipt) => {
    const { id } = targetOf(params)
    const current = await readCurrentRelease(host)
    if (current === id) return { release: id, downloadedBytes: Number(receipt) }
    throw await trialFailure(host, id, "didn't connect in time")
  },
  undo: async (host, context, notes) => {
    const trial = trialOf(context, notes)
    await rollBack(host, trial)
    await host.files.removeTree(STAGING_FOLDER)
    if (trial.to !== trial.from) await host.files.removeTree(releaseFolderOf(trial.to))
  },
}
