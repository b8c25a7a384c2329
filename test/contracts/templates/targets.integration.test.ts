import { describe, expect, it } from 'vitest'
import { A_CHANGE, rolloutIdIn } from '../../kit/coordinator/many-clusters.ts'
import {
  applyTemplate,
  breakOnRestart,
  createShops,
  enrolShops,
  hostOf,
  must,
  pass,
  readTemplate,
  reconnectAll,
  revisionsOf,
  SHOP_TEMPLATE,
  untilCurrent,
} from '../../kit/coordinator/template-fleet.ts'

const GOOD = `${SHOP_TEMPLATE}${A_CHANGE}`
const BAD = GOOD.replace('max-pods=200', 'max-pods=5')
const NIGHT_MS = 12 * 3_600_000

describe('a box that is switched off', () => {
  it('finishes its first installation and a change without a command', async () => {
    const fleet = await createShops(2, { admitted: 1 })
    const runOf = () => fleet.coordinator.context.state.runs.get('edge-2')?.state.kind
    const interruptRun = async () => {
      for (let steps = 0; steps < 20 && runOf() !== 'running'; steps += 1) await fleet.step()
      await fleet.step()
      await fleet.disconnect('edge-2')
      await fleet.step()
      await fleet.step(NIGHT_MS)
      expect(runOf()).toBe('asking')
      await reconnectAll(fleet)
      await untilCurrent(fleet, 2)
    }
    await must(fleet, 'approve', 'host', hostOf(2))
    await interruptRun()
    const id = rolloutIdIn(await applyTemplate(fleet, GOOD))
    await interruptRun()
    await fleet.until(id, ({ state }) => state === 'done')
  })

  it("isn't late with its snapshot until it has been on for two hours", async () => {
    const fleet = await createShops(1, {
      text: SHOP_TEMPLATE.replace('snapshots: false', 'offlineAlertAfter: 16h'),
    })
    const status = async () => (await must(fleet, 'status', 'edge-1')).out
    await fleet.disconnect('edge-1')
    await fleet.step(NIGHT_MS)
    await fleet.connect('edge-1')
    await fleet.step(600_000)
    expect(await status()).toMatch(/^edge-1 is healthy/)
    await fleet.step(7_200_000)
    expect(await status()).toContain('no new snapshot')
  })

  it.each(['stopped', 'cancelled'])(
    'gets the good revision that it missed, although a later one is %s',
    async (state) => {
      const fleet = await createShops(2)
      await fleet.disconnect('edge-2')
      await applyTemplate(fleet, GOOD, '--wait')
      breakOnRestart(fleet, 'edge-1')
      const id = rolloutIdIn(await applyTemplate(fleet, BAD, '--wait'))
      if (state === 'cancelled') await must(fleet, 'rollout', 'cancel', id)
      await fleet.connect('edge-2')
      await pass(fleet, 10)
      expect(await revisionsOf(fleet)).toEqual([3, 2])
    },
  )
})

it('a failed revision reaches no other box if it is applied again, and no new box if its canary is skipped', async () => {
  const fleet = await createShops(3, { admitted: 2 })
  breakOnRestart(fleet, 'edge-1')
  await applyTemplate(fleet, BAD, '--wait')
  const again = await applyTemplate(fleet, BAD, '--wait')
  expect(again.err).toContain('stopped at edge-1')
  await must(fleet, 'rollout', 'resume', rolloutIdIn(again), '--skip', 'edge-1,edge-2', '--wait')
  // A scripted host sends its inventory only when it connects.
  await fleet.connect('edge-3')
  await must(fleet, 'approve', 'host', hostOf(3))
  await pass(fleet, 10)
  expect(await revisionsOf(fleet)).toEqual([2, 1, 1])
})

it('a box that failed after the named canary goes first when the same command is repeated', async () => {
  const fleet = await createShops(3)
  breakOnRestart(fleet, 'edge-2')
  const apply = () => applyTemplate(fleet, BAD, '--canary', 'edge-1', '--wait')
  await apply()
  await reconnectAll(fleet)
  expect((await apply()).err).toContain('stopped at edge-2')
  expect(await revisionsOf(fleet)).toEqual([2, 2, 1])
})

it('a box that is admitted during the canary gets the new revision once that is proven', async () => {
  const fleet = await createShops(2, { admitted: 1 })
  await applyTemplate(fleet, GOOD)
  await must(fleet, 'approve', 'host', hostOf(2))
  await fleet.step()
  expect((await readTemplate(fleet)).boxes[1]).toMatchObject({ revision: 1, target: 2 })
  await untilCurrent(fleet, 2)
})

it('cancelling a revision also withdraws it from a box that was admitted during its canary', async () => {
  const fleet = await createShops(3, { admitted: 2 })
  await fleet.disconnect('edge-2')
  const id = rolloutIdIn(await applyTemplate(fleet, GOOD))
  await must(fleet, 'approve', 'host', hostOf(3))
  await fleet.step()
  await fleet.disconnect('edge-3')
  await fleet.until(id, ({ state }) => state === 'postponed')
  await must(fleet, 'rollout', 'cancel', id)
  await reconnectAll(fleet)
  await pass(fleet, 12)
  expect(await revisionsOf(fleet)).toEqual([2, 1, 1])
})

it('a relabelled box moves to another template only by a plan that says so', async () => {
  const fleet = await createShops(2)
  const pilot = GOOD.replace('shops', 'pilot').replace('role: shop', 'role: pilot')
  await applyTemplate(fleet, pilot, '--wait')
  await must(fleet, 'label', 'host', hostOf(2), 'role=pilot', '--overwrite')
  await pass(fleet)
  expect(fleet.restarted()).toEqual([])
  expect((await applyTemplate(fleet, pilot, '--wait')).out).toContain(
    'edge-2: moves here from template shops',
  )
  expect([fleet.restarted(), await revisionsOf(fleet)]).toEqual([['edge-2'], [1]])
})

it('a firewall is refused at once without a machine that can test it, and planned with one', async () => {
  const fleet = await enrolShops(2)
  const text = `${SHOP_TEMPLATE}firewall: { admins: [10.0.1.0/24] }\n`
  expect(await applyTemplate(fleet, text)).toMatchObject({
    code: 3,
    out: expect.stringContaining("nothing can test a box's firewall") as string,
  })
  await must(fleet, 'label', 'host', hostOf(2), 'role-')
  expect(await applyTemplate(fleet, text, '--wait')).toMatchObject({ code: 0 })
  await must(fleet, 'approve', 'host', hostOf(1))
  await untilCurrent(fleet, 1)
  expect((await must(fleet, 'status', 'edge-1')).out).toMatch(/edge-1-host .* ready +on /)
})

it('cancelling a proven revision leaves the one before it to a box that missed both, and to a new box', async () => {
  const fleet = await createShops(3, { admitted: 2 })
  await fleet.disconnect('edge-2')
  await applyTemplate(fleet, GOOD, '--wait')
  const id = rolloutIdIn(await applyTemplate(fleet, BAD, '--wait'))
  await pass(fleet)
  await must(fleet, 'rollout', 'cancel', id)
  await reconnectAll(fleet)
  await must(fleet, 'approve', 'host', hostOf(3))
  await pass(fleet, 12)
  expect(await revisionsOf(fleet)).toEqual([3, 2, 2])
})

it("a new box doesn't get a proven revision that has since failed on a returning box", async () => {
  const fleet = await createShops(3, { admitted: 2 })
  await fleet.disconnect('edge-2')
  const id = rolloutIdIn(await applyTemplate(fleet, BAD, '--wait'))
  await pass(fleet)
  breakOnRestart(fleet, 'edge-2')
  await reconnectAll(fleet)
  await fleet.until(id, ({ state }) => state === 'stopped')
  await fleet.connect('edge-3')
  await must(fleet, 'approve', 'host', hostOf(3))
  await pass(fleet, 12)
  expect(await revisionsOf(fleet)).toEqual([2, 2, 1])
})
