import { DroverError, k3sUnitOf } from '@drover/protocol'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { poll, skipRepeatedMessages } from '../../host/poll.ts'
import { readK3sStartRecord } from '../../host/read/k3s-markers.ts'
import { NODE_PASSWORD, NODE_PASSWORD_COPY, readNodePassword } from '../../host/read/tokens.ts'
import { isUnitRunning, type UnitState } from '../../host/units.ts'
import { killK3s, startK3sIfNeeded } from '../k3s/start-k3s.ts'
import { checkEtcdSpaceForRestart, checkQuorumForRestart } from '../preconditions/etcd.ts'
import type { StepCheckResult, StepContext, StepModule } from '../shared/step.ts'

type Context = StepContext<'k3s.start'>
type StartStep = StepModule<'k3s.start'>

const NOT_AWAITED = { seconds: 0, cured: false }

/** The start record names the order that last started k3s, so an order that is resumed doesn't restart twice. */
const isRestartPending = async (host: HostReader, { order, params }: Context): Promise<boolean> =>
  params.restartFor !== undefined &&
  (await readK3sStartRecord(host))?.order !== order.id &&
  isUnitRunning(await host.units.state(k3sUnitOf(params.role)))

/**
 * A node password that differs from Drover's copy may be the right one by now, so it only counts as lost once
 * a server rejects it.
 */
const isPasswordLost = async (host: HostReader, { params }: Context): Promise<boolean> => {
  const state = await readNodePassword(host)
  return state === 'missing' || (state === 'changed' && params.restartFor === 'NodePasswordRejected')
}

const checkRepairs = async (host: HostReader, context: Context): Promise<StepCheckResult | null> => {
  if (await isRestartPending(host, context))
    return (
      (await checkEtcdSpaceForRestart(host)) ??
      (await checkQuorumForRestart(host)) ?? {
        is: 'needed',
        message: 'it needs a restart',
      }
    )
  return (await isPasswordLost(host, context)) ? { is: 'needed', message: 'its node password is lost' } : null
}

const applyRepairs = async (host: HostWriter, context: Context): Promise<void> => {
  const unit = k3sUnitOf(context.params.role)
  if (await isRestartPending(host, context)) {
    context.reportProgress('stopping k3s')
    await (context.params.restartFor === 'K3sFrozen' ? killK3s(host, unit) : host.units.stop(unit))
  }
  const copy = (await isPasswordLost(host, context)) ? await host.files.text(NODE_PASSWORD_COPY) : null
  if (copy !== null) await host.files.write(NODE_PASSWORD, copy, 0o600)
}

/** Certificate renewal is left for a later restart, because it requires k3s to come up. */
const startWithoutWaiting = async (host: HostWriter, { order, params: { role } }: Context): Promise<null> => {
  await host.units.enable(k3sUnitOf(role))
  await startK3sIfNeeded(host, { role, order: order.id })
  return null
}

/** systemd gives the old k3s 90 s to stop. One whose etcd is full can take a good part of that. */
const STOP_POLLING = { intervalMs: 1_000, retries: 120 } as const

const verifyStarted = async (
  host: HostReader,
  { params, signal, reportProgress }: Context,
): Promise<typeof NOT_AWAITED> => {
  // A restart doesn't block, and the unit is inactive between its stop and its start.
  const until = (unit: UnitState): boolean => isUnitRunning(unit) || unit.active === 'failed'
  const report = skipRepeatedMessages(reportProgress)
  const unit = await poll(host, { ...STOP_POLLING, signal, until }, async () => {
    const state = await host.units.state(k3sUnitOf(params.role))
    if (!until(state)) report(`waiting for k3s to restart: its service is ${state.active}`)
    return state
  })
  if (!isUnitRunning(unit)) throw new DroverError('k3s.start', `its service is ${unit.active}`)
  return NOT_AWAITED
}

/**
 * Adds repairs to the k3s.start step: a restart although the settings are current (`restartFor`), a start
 * that doesn't wait for etcd's quorum (`noWait`), and restoring a lost node password.
 */
export const withRepairs = (step: StartStep): StartStep => ({
  ...step,
  check: async (host, context) => {
    const result = await step.check(host, context)
    return result.is === 'blocked' ? result : ((await checkRepairs(host, context)) ?? result)
  },
  apply: async (host, context, notes) => {
    await applyRepairs(host, context)
    return context.params.noWait === true
      ? startWithoutWaiting(host, context)
      : step.apply(host, context, notes)
  },
  verify: (host, context, receipt) =>
    context.params.noWait === true ? verifyStarted(host, context) : step.verify(host, context, receipt),
})
