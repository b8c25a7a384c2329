import { unitOf } from '@drover/protocol'
import * as z from 'zod'
import { renderMark } from '../../core/k3s/marks.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { AT } from '../../host/read/k3s-marks.ts'
import { isStopped } from '../../host/units.ts'
import type { Claim } from '@drover/protocol'

const UNIT = unitOf('server')

/** A server's state before a step changed its data. */
export const StoodSchema = z.strictObject({
  active: z.boolean(),
  enabled: z.boolean(),
  claim: z.string().nullable(),
  db: z.boolean(),
  /** Whether k3s had ever been up. Records from older agents lack this field, which then means true. */
  wasActive: z.boolean().optional(),
})
export type Stood = z.infer<typeof StoodSchema>

/** Stops and disables the server, so that k3s can't start without a datastore after a power cut. */
export const stopServer = async (host: HostWriter): Promise<void> => {
  const unit = await host.units.state(UNIT)
  if (unit.enabled) await host.units.disable(UNIT)
  if (!isStopped(unit)) await host.units.stop(UNIT)
}

type Noted = { readonly [K in keyof Stood]-?: Exclude<Stood[K], undefined> }

/** Captures the current state of the unit and the claim. `db` says whether a datastore exists. */
export const readStood = async (host: HostReader, db: boolean): Promise<Noted> => {
  const unit = await host.units.state(UNIT)
  return {
    active: !isStopped(unit),
    enabled: unit.enabled,
    claim: await host.files.text(AT.claim),
    db,
    wasActive: await host.files.has(AT.wasActive),
  }
}

/** Writes the host's claim to an incarnation. Call it last, because it marks all earlier work as done. */
export const writeClaim = (host: HostWriter, claim: Claim): Promise<void> =>
  host.files.write(AT.claim, renderMark(claim), 0o644)

const MOST_LOOKS = 60

const putMarksBack = async (host: HostWriter, was: Stood): Promise<void> => {
  if (was.claim !== null && (await host.files.text(AT.claim)) !== was.claim)
    await host.files.write(AT.claim, was.claim, 0o644)
  if (was.wasActive === false) await host.files.remove(AT.wasActive)
  else if (!(await host.files.has(AT.wasActive))) await host.files.write(AT.wasActive, '', 0o644)
}

/** Restores the claim and the unit's state. If k3s was running, starts it and waits up to a minute for it. */
export const standAgain = async (
  host: HostWriter,
  was: Stood,
  say: (detail: string) => void,
): Promise<void> => {
  await putMarksBack(host, was)
  const unit = await host.units.state(UNIT)
  if (was.enabled && !unit.enabled) await host.units.enable(UNIT)
  if (!was.active || !isStopped(unit)) return
  say('starting k3s again with the data it had')
  await host.units.start(UNIT)
  for (let looks = 0; looks < MOST_LOOKS && (await host.units.state(UNIT)).active !== 'active'; looks += 1)
    await host.pause(1000)
}
