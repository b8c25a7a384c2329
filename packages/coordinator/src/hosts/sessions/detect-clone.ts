import { createMessage, DroverError, type HostId } from '@drover/protocol'
import { commit, commitHostReport } from '../../fleet/commit.ts'
import type { OrderDeps } from '../../fleet/context.ts'
import { resendOpenOrders } from '../orders/dispatch.ts'
import type { HostRow } from '../../store/hosts.ts'
import { readSetting } from '../../store/settings.ts'
import { isCloned } from '../../fleet/state/queries.ts'
import { findingsWithoutCondition } from '../../fleet/state/host-conditions.ts'
import { recordIfUnplanned } from './unplanned-boots.ts'

const MAX_BOOTS = 8
/**
 * How long until a cloned machine is assumed gone. A running Drover agent reconnects within a minute, so two
 * minutes is enough.
 */
const CLONE_GONE_AFTER_MS = 120_000

const keyOf = (host: HostId): `boots/${string}` => `boots/${host}`

/**
 * Records a session's boot id before anything is sent to it. If an earlier boot id returns after a later one,
 * two machines share the host key and the host is flagged as cloned. The history survives coordinator
 * restarts.
 */
export const recordBootAndDetectClone = async (
  context: OrderDeps,
  host: HostRow,
  boot: string,
): Promise<void> => {
  const before = await readSetting(context.db, keyOf(host.id))
  const seen = before?.seen ?? []
  if (seen.at(-1) === boot) return
  if (seen.length > 0) recordIfUnplanned(context.state, host, context.now())
  const boots = {
    seen: [...seen.filter((one) => one !== boot), boot].slice(-MAX_BOOTS),
    at: context.now(),
  }
  const settings = [{ key: keyOf(host.id), value: boots }]
  if (!seen.includes(boot) || isCloned(host)) return commitHostReport(context, { settings })
  const message = createMessage('host.clone', { host: host.name })
  await commitHostReport(context, {
    settings,
    hosts: [{ ...host, findings: [...host.findings, message] }],
    events: [{ at: context.now(), host: host.name, said: message }],
  })
}

/**
 * Accepts the currently connected machine as the real host, on the operator's confirmation, and resumes its
 * orders. Throws `host.offline` if none is connected, and `host.clone` if another machine took over in the
 * last two minutes. The clone's boot ids stay recorded, so it gets no orders if it returns.
 */
export const clearCloneFlag = async (context: OrderDeps, host: HostRow, by: string): Promise<HostRow> => {
  if (!isCloned(host)) return host
  if (context.hub().session(host.id) === undefined)
    throw new DroverError(
      'host.offline',
      `${host.name} isn't connected: connect it first, so that it's clear which machine it is`,
    )
  const boots = await readSetting(context.db, keyOf(host.id))
  const elapsedMs = boots === null ? CLONE_GONE_AFTER_MS : context.now() - boots.at
  if (elapsedMs < CLONE_GONE_AFTER_MS)
    throw new DroverError(
      'host.clone',
      `another machine with the key of ${host.name} was still connected ${String(Math.round(elapsedMs / 1000))} s ago`,
    )
  const row: HostRow = { ...host, findings: findingsWithoutCondition(host, 'cloned') }
  const message = createMessage('host.clone.gone', { host: host.name, who: by })
  await commit(context, { hosts: [row], events: [{ at: context.now(), host: host.name, said: message }] })
  await resendOpenOrders(context, row.id)
  context.wake(null)
  return row
}
