import { DroverError, ROUTE } from '@drover/protocol'
import * as z from 'zod'
import { unitIsOurs } from '../core/k3s/unit.ts'
import { isOurDefault, routeState, takenBy } from '../core/route/state.ts'
import { renderRouteUnit } from '../core/route/unit.ts'
import type { HostReader, HostWriter } from '../host/host.ts'
import { readRoutes, ROUTE_UNIT_FILE } from '../host/read/routes.ts'
import { AsideSchema, asideFolder, putBack, setAside } from './pieces/set-aside.ts'
import { blocked, type Check, type StepContext, type StepModule } from './step.ts'

type Context = StepContext<'route.keep'>

const POLL = 100

/** Returns a message if a unit or route that Drover didn't create conflicts with its own, otherwise null. */
const taken = async (host: HostReader): Promise<string | null> => {
  const text = await host.files.text(ROUTE_UNIT_FILE)
  if (text !== null && !unitIsOurs(text)) return `${ROUTE.unitFile} wasn't written by Drover`
  const route = takenBy(await readRoutes(host))
  return route === null ? null : `the addresses of ${ROUTE.address} are already in use here: ${route}`
}

const isKept = async (host: HostReader, { params }: Context): Promise<boolean> => {
  const unit = await host.units.state(ROUTE.unit)
  return unit.enabled && !unit.stale && (await host.files.text(ROUTE_UNIT_FILE)) === renderRouteUnit(params)
}

const check = async (host: HostReader, context: Context): Promise<Check> => {
  const state = routeState(await readRoutes(host))
  if (state === 'real') return { is: 'satisfied', said: 'this host has a default route of its own' }
  const said = await taken(host)
  if (said !== null) return blocked('route.taken', said)
  if (state === 'none') return { is: 'needed', said: 'there is no default route in /proc/net/route' }
  return (await isKept(host, context))
    ? { is: 'satisfied', said: "Drover's routes are in place, now and at every boot" }
    : { is: 'partial', said: "Drover's routes are in place, but not kept as ordered" }
}

const NotesSchema = z.strictObject({ active: z.boolean(), enabled: z.boolean(), aside: AsideSchema })

const note: StepModule<'route.keep'>['note'] = async (host, { order }) => {
  const { active, enabled } = await host.units.state(ROUTE.unit)
  return {
    active: active === 'active',
    enabled,
    aside: await setAside(host, asideFolder(order), [ROUTE_UNIT_FILE]),
  }
}

/** Waits until the route unit has succeeded or failed. */
const awaitUnit = async (host: HostReader, { signal }: Context): Promise<void> => {
  for (;;) {
    const { active } = await host.units.state(ROUTE.unit)
    const state = routeState(await readRoutes(host))
    if (
      active === 'failed' ||
      state === 'real' ||
      (state === 'ours' && active === 'active') ||
      signal.aborted
    )
      return
    await host.pause(POLL)
  }
}

const apply = async (host: HostWriter, context: Context): Promise<null> => {
  await host.files.write(ROUTE_UNIT_FILE, renderRouteUnit(context.params), 0o644)
  await host.units.reload()
  await host.units.enable(ROUTE.unit)
  const { active } = await host.units.state(ROUTE.unit)
  await host.units[active === 'active' ? 'restart' : 'start'](ROUTE.unit)
  await awaitUnit(host, context)
  return null
}

const verify: StepModule<'route.keep'>['verify'] = async (host, context) => {
  const route = routeState(await readRoutes(host))
  if (route === 'none') {
    const { lines } = await host.units.log(ROUTE.unit, '')
    throw new DroverError('step.tool', "the route didn't come up", { evidence: lines.slice(-20).join('\n') })
  }
  if (route === 'ours' && !(await isKept(host, context)))
    throw new DroverError('step.tool', `${ROUTE.unitFile} isn't what Drover wrote, or isn't enabled`)
  return { route }
}

const undo = async (host: HostWriter, _context: Context, notes: unknown): Promise<void> => {
  const { active, enabled, aside } = NotesSchema.parse(notes)
  const unit = await host.units.state(ROUTE.unit)
  if (unit.load === 'loaded') {
    await host.units.stop(ROUTE.unit)
    if (unit.enabled && !enabled) await host.units.disable(ROUTE.unit)
  }
  await putBack(host, aside)
  await host.units.reload()
  if (active) await host.units.start(ROUTE.unit)
  else if ((await readRoutes(host)).some(isOurDefault))
    await host.tools.change('ip', ['link', 'delete', 'dev', ROUTE.link])
}

/**
 * Adds a default route to a host that has none, and installs a systemd unit that recreates it at each boot.
 */
export const routeKeep: StepModule<'route.keep'> = { kind: 'route.keep', check, note, apply, verify, undo }
