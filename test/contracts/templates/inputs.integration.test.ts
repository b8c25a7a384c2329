import { expect, it } from 'vitest'
import { renderMetrics } from '../../../packages/coordinator/src/health/metrics/metrics-text.ts'
import { A_CHANGE, type ManyClusters, rolloutIdIn } from '../../kit/coordinator/many-clusters.ts'
import { enrolWithToken, makeScriptedHost } from '../../kit/coordinator/scripted-host.ts'
import {
  applyTemplate,
  createShops,
  enrolShops,
  hostOf,
  must,
  pass,
  readTemplate,
  revisionsOf,
  SHOP_TEMPLATE,
  untilCurrent,
  valueFor,
  WITH_SECRET,
} from '../../kit/coordinator/template-fleet.ts'

const setSecret = (fleet: ManyClusters, owner: string, { value = 'own', token = fleet.admin } = {}) =>
  fleet.cli(['secret', 'set', 'registry', ...owner.split(' ')], token, value)

const WITH_STREET = WITH_SECRET.replace('username: shop', 'username: "${label:street:-none}"')

const openShops = async (count: number, admitted = count) => {
  const fleet = await enrolShops(count)
  await setSecret(fleet, '--template shops', { value: 'shared' })
  await must(fleet, 'approve', 'host', '-l', `shop<${String(admitted + 1)}`, '--yes')
  await applyTemplate(fleet, WITH_STREET, '--wait')
  await fleet.step(200_000)
  return fleet
}

it("an operator's input for an admin-only setting waits for an admin, and is reported", async () => {
  const fleet = await openShops(3, 0)
  const token = await fleet.coordinator.token('operator')
  await setSecret(fleet, '--cluster edge-1', { token })
  await fleet.cli(['label', 'host', hostOf(2), 'street=Mill Lane 4'], token)
  await setSecret(fleet, '--cluster edge-3')
  await fleet.cli(['approve', 'host', '-l', 'role=shop', '--yes'], token)
  await untilCurrent(fleet, 1)
  expect((await readTemplate(fleet)).conditions).toMatchObject([
    { type: 'ClustersCreated', status: 'False', hosts: [hostOf(1), hostOf(2)] },
    { type: 'ClustersCurrent', status: 'True' },
  ])
  expect((await must(fleet, 'status')).out).toMatch(
    /^WARNING +template shops has no cluster on edge-1-host.*its own secret registry/,
  )
  expect(String(await renderMetrics(fleet.coordinator.context))).toContain(
    'drover_template_box_needs_attention{template="shops",host="edge-2-host",condition="ClustersCreated"} 1',
  )

  const { out } = await applyTemplate(fleet, WITH_STREET, '--wait')
  expect(out).toMatch(/edge-1: its own secret registry[^]*edge-2: label street=Mill Lane 4/)
  expect(await revisionsOf(fleet)).toEqual([1, 1, 1])
})

it('a box gets the labels that were approved, and its new secret holds up no other box', async () => {
  const fleet = await openShops(2)
  const id = rolloutIdIn(await applyTemplate(fleet, WITH_STREET + A_CHANGE))
  await setSecret(fleet, '--cluster edge-1')
  const labelled = await must(fleet, 'label', 'host', hostOf(2), 'street=Münchner Straße 1')
  expect(labelled.out).toContain('Nothing changes on edge-2 until an admin')
  await fleet.until(id, ({ state }) => state === 'postponed')
  expect(await revisionsOf(fleet)).toEqual([1, 2])
  expect(JSON.stringify(fleet.coordinator.context.state.clusters.get('edge-2')?.spec)).toContain(
    '"username":"none"',
  )
  expect((await must(fleet, 'status')).out).toMatch(
    /WARNING .* on edge-1-host: its own secret registry has a new value/,
  )

  await must(fleet, 'secret', 'delete', 'registry', '--cluster', 'edge-1')
  await fleet.until(id, ({ state }) => state === 'done')
  expect(await revisionsOf(fleet)).toEqual([2, 2])
})

it('a box returns to the shared secret after its own value is deleted', async () => {
  const fleet = await openShops(1)
  await setSecret(fleet, '--cluster edge-1')
  await applyTemplate(fleet, WITH_STREET, '--wait')
  await must(fleet, 'secret', 'delete', 'registry', '--cluster', 'edge-1')
  expect(await valueFor(fleet, 'edge-1')).toBe('own')
  await applyTemplate(fleet, WITH_STREET, '--wait')
  expect([await valueFor(fleet, 'edge-1'), fleet.restarted().length]).toEqual(['shared', 3])
})

it("a token for the template's only cluster can't approve its rollout", async () => {
  const fleet = await createShops(1)
  const id = rolloutIdIn(await must(fleet, 'plan', '-f', fleet.write('shops.yaml', SHOP_TEMPLATE + A_CHANGE)))
  const token = await fleet.coordinator.token('admin', { cluster: 'edge-1' })
  expect((await fleet.cli(['rollout', 'approve', id], token)).err).toContain(
    'this rollout changes a template',
  )
})

it("a label from an operator's join command waits for an admin too", async () => {
  const fleet = await openShops(1)
  for (const [shop, role] of [
    [2, 'operator'],
    [3, 'admin'],
  ] as const) {
    const labels = ['role=shop', `shop=${String(shop)}`, 'street=lane'].flatMap((one) => ['--label', one])
    const { out } = await fleet.cli(
      ['join-command', ...labels, '-o', 'json'],
      await fleet.coordinator.token(role),
    )
    const host = makeScriptedHost({ name: hostOf(shop), ip: `10.0.1.${String(shop)}` })
    await enrolWithToken(fleet.coordinator, host, (JSON.parse(out) as { token: { id: string } }).token.id)
  }
  await must(fleet, 'approve', 'host', '-l', 'role=shop', '--yes')
  await pass(fleet)
  expect(await revisionsOf(fleet)).toEqual([1, null, 1])
  expect((await must(fleet, 'status')).out).toContain('an operator has set its label street')
})

it('a shop that pauses its own run holds up no other shop', async () => {
  const fleet = await createShops(3)
  const token = await fleet.coordinator.token('operator', { cluster: 'edge-2' })
  const id = rolloutIdIn(await applyTemplate(fleet, SHOP_TEMPLATE + A_CHANGE, '--wave-size', '1'))
  const runOf = () => fleet.coordinator.context.state.runs.get('edge-2')
  await fleet.until(id, () => runOf()?.state.kind === 'running')
  await fleet.cli(['pause', runOf()?.id ?? ''], token)
  await fleet.until(id, ({ state }) => state === 'postponed')
  expect(fleet.restarted()).toEqual(['edge-1', 'edge-3'])

  await fleet.cli(['resume', runOf()?.id ?? ''], token)
  await fleet.until(id, ({ state }) => state === 'done')
  expect(fleet.restarted()).toEqual(['edge-1', 'edge-2', 'edge-3'])
})

it('a box that starts empty keeps its secret, and the old one is reported and not admitted when it returns', async () => {
  const fleet = await openShops(2, 1)
  await setSecret(fleet, '--cluster edge-1')
  await applyTemplate(fleet, WITH_STREET, '--wait')
  await fleet.disconnect('edge-1')
  await fleet.step(600_000)
  await fleet.connect('edge-2')
  await must(fleet, 'replace', 'host', hostOf(1), '--with', hostOf(2), '--no-restore', '--confirm', 'edge-1')
  expect(await valueFor(fleet, 'edge-1')).toBe('own')
  await fleet.connect('edge-1')
  await must(fleet, 'approve', 'host', '-l', 'role=shop', '--yes')
  expect((await must(fleet, 'get', 'hosts', '-o', 'json')).out).not.toContain('admittedBy')
  expect((await must(fleet, 'status')).out).toMatch(/^WARNING .* edge-1-host: it was replaced/)
})

it("an OS package from an operator's label waits for an admin, but a harmless option doesn't", async () => {
  const fleet = await enrolShops(2)
  const fields =
    'packages: ["${label:driver:-nfs-common}"]\noptions: { debug: "${label:debug|bool:-false}" }\n'
  await applyTemplate(fleet, SHOP_TEMPLATE + fields, '--wait')
  const token = await fleet.coordinator.token('operator')
  await fleet.cli(['label', 'host', hostOf(1), 'driver=telnetd'], token)
  await fleet.cli(['label', 'host', hostOf(2), 'debug=true'], token)
  await fleet.cli(['approve', 'host', '-l', 'role=shop', '--yes'], token)
  await untilCurrent(fleet, 1)
  await pass(fleet)
  expect(await revisionsOf(fleet)).toEqual([null, 1])
  expect((await must(fleet, 'status')).out).toContain('an operator has set its label driver')
})
