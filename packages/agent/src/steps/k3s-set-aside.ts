import { DroverError } from '@drover/protocol'
import type { HostReader, HostWriter } from '../host/host.ts'
import { AT } from '../host/read/k3s-marks.ts'
import { type AbsolutePath, below } from '../host/path.ts'
import { DATASTORE, K3S_SERVER } from '../host/read/datastore.ts'
import { dataAside } from '../host/read/asides.ts'
import { earlierClaim, heldClaim } from './pieces/against-claim.ts'
import { setBootstrapAside, takeDataBack } from './pieces/bootstrap-files.ts'
import { blocked, type Check, type StepContext, type StepModule } from './step.ts'
import { readStood, standAgain, StoodSchema, stopServer, writeClaim } from './pieces/stop-server.ts'

type Context = StepContext<'k3s.set-aside'>

const asideOf = ({ params }: Context): AbsolutePath => dataAside(params.incarnation)

const check = async (host: HostReader, context: Context): Promise<Check> => {
  const { params, order } = context
  const claim = await earlierClaim(host, params)
  if (typeof claim === 'string') return blocked('order.claim', claim)
  if (params.seed === order.audience)
    return blocked('k3s.seed', 'this host is the first server: it starts from the snapshot')
  if (claim.incarnation === params.incarnation)
    return { is: 'satisfied', said: `this host is on incarnation ${String(claim.incarnation)}` }
  return (await host.files.has(asideOf(context)))
    ? { is: 'partial', said: 'it was started but not finished' }
    : { is: 'needed', said: `this host is on incarnation ${String(claim.incarnation)}` }
}

/** If k3s created new data after the old data was moved away, the new data is kept next to it. */
const moveData = async (host: HostWriter, context: Context): Promise<void> => {
  if (!(await host.files.has(DATASTORE.folder))) return
  const isTaken = await host.files.has(asideOf(context))
  await host.files.rename(
    DATASTORE.folder,
    isTaken ? below(K3S_SERVER, `db.aside-${context.order.id}`) : asideOf(context),
  )
}

const apply = async (host: HostWriter, context: Context): Promise<null> => {
  const { cluster, incarnation, seed } = context.params
  context.say('stopping k3s')
  await stopServer(host)
  await moveData(host, context)
  await setBootstrapAside(host, asideOf(context))
  // The server was never a member of the new incarnation, so it joins as a new one.
  await host.files.remove(AT.wasActive)
  await writeClaim(host, { cluster, incarnation, seed })
  return null
}

const verify: StepModule<'k3s.set-aside'>['verify'] = async (host, context) => {
  if (typeof (await heldClaim(host, context.params)) === 'string')
    throw new DroverError('order.claim', "this host isn't recorded for the new incarnation")
  return { aside: (await host.files.has(asideOf(context))) ? asideOf(context) : null }
}

const putBack = async (host: HostWriter, context: Context): Promise<void> => {
  if (!(await host.files.has(asideOf(context))) || (await host.files.has(DATASTORE.folder))) return
  await stopServer(host)
  await takeDataBack(host, asideOf(context))
}

/**
 * Stops a server and moves its data from the previous incarnation away. Undo may safely return it to the old
 * cluster, because the new first server isn't started until every reachable server has finished this step.
 */
export const k3sSetAside: StepModule<'k3s.set-aside'> = {
  kind: 'k3s.set-aside',
  check,
  note: async (host) => readStood(host, await host.files.has(DATASTORE.folder)),
  apply,
  verify,
  undo: async (host, context, notes) => {
    await putBack(host, context)
    await standAgain(host, StoodSchema.parse(notes), context.say)
  },
}
