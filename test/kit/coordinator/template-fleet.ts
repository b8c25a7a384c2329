import type { TemplateResponse } from '@drover/protocol/templates'
import { expect, onTestFinished } from 'vitest'
import { pruneHistory } from '../../../packages/coordinator/src/clusters/prune-history.ts'
import { type CliResult, ManyClusters, rolloutIdIn } from './many-clusters.ts'
import { failing } from './use-health.ts'
import { resolveOrderSecret } from '../../../packages/coordinator/src/hosts/orders/secrets/order-secret.ts'

export const SHOP_TEMPLATE = `template: shops
select: { role: shop }
cluster: edge-\${label:shop}
k3s: { version: v1.36.2+k3s1, origin: file, sha256: { amd64: ${'a'.repeat(64)} } }
network: { node: 10.0.0.0/16 }
snapshots: false
`

export const hostOf = (shop: number): string => `edge-${String(shop)}-host`

/** Runs a command that must succeed. */
export const must = async (fleet: ManyClusters, ...argv: readonly string[]): Promise<CliResult> => {
  const result = await fleet.cli(argv)
  if (result.code !== 0) throw new Error(`drover ${argv.join(' ')}: ${result.out}${result.err}`)
  return result
}

/** Enrols hosts with a join token that needs no approval, and labels them as the shops 1, 2 and so on. */
export const enrolShops = async (count: number): Promise<ManyClusters> => {
  const fleet = await ManyClusters.enrol(count)
  onTestFinished(() => fleet.coordinator.remove())
  for (let shop = 1; shop <= count; shop += 1)
    await must(fleet, 'label', 'host', hostOf(shop), 'role=shop', `shop=${String(shop)}`)
  return fleet
}

export const reconnectAll = async (fleet: ManyClusters): Promise<void> => {
  for (const { name } of fleet.sites) await fleet.connect(name)
}

export const applyTemplate = (
  fleet: ManyClusters,
  text: string,
  ...flags: readonly string[]
): Promise<CliResult> =>
  fleet.cli(['apply', '-f', fleet.write('shops.yaml', text), '--yes', '--wave-wait', '0', ...flags])

export const readTemplate = async (fleet: ManyClusters): Promise<TemplateResponse> =>
  JSON.parse((await must(fleet, 'describe', 'template', 'shops', '-o', 'json')).out) as TemplateResponse

export const pass = async (fleet: ManyClusters, steps = 4): Promise<void> => {
  for (let step = 0; step < steps; step += 1) await fleet.step()
}

export const revisionsOf = async (fleet: ManyClusters): Promise<readonly (number | null)[]> =>
  (await readTemplate(fleet)).boxes.map(({ revision }) => revision)

/** Makes cluster DNS fail on a box once its k3s restarts. */
export const breakOnRestart = (fleet: ManyClusters, cluster: string): void => {
  const { host } = fleet.site(cluster)
  host.script = ({ kind }) => {
    if (kind === 'k3s.start') host.health = { dns: failing('DNSNotAnswering', '10.43.0.10') }
    return null
  }
}

export const WITH_SECRET = `${SHOP_TEMPLATE}registries:
  configs:
    registry.example.org: { auth: { username: shop, password: "\${secret:registry}" } }
`

/** Returns the value of the secret `registry` as a cluster's host gets it. */
export const valueFor = async (fleet: ManyClusters, cluster: string): Promise<string> => {
  const { context } = fleet.coordinator
  const action = { params: { secrets: context.state.clusters.get(cluster)?.resolved.secrets } }
  const secret = await resolveOrderSecret(context, {
    cluster,
    order: '',
    action,
    name: 'named:registry',
  } as never)
  return Buffer.from(secret).toString()
}

/** Lets time pass until this many clusters are current. */
export const untilCurrent = async (fleet: ManyClusters, count: number): Promise<void> => {
  for (let steps = 0; steps < 100; steps += 1) {
    await fleet.step()
    if ((await readTemplate(fleet)).counts.current === count) return
  }
  throw new Error((await must(fleet, 'describe', 'template', 'shops')).out)
}

/** Creates clusters on the first `admitted` hosts, and lets the coordinator's start pass. */
export const createShops = async (
  count: number,
  { admitted = count, text = SHOP_TEMPLATE } = {},
): Promise<ManyClusters> => {
  const fleet = await enrolShops(count)
  await must(fleet, 'approve', 'host', '-l', `shop<${String(admitted + 1)}`, '--yes')
  expect(await applyTemplate(fleet, text, '--wave-size', '100%', '--wait')).toMatchObject({ code: 0 })
  await fleet.step(200_000)
  for (const { host } of fleet.sites) host.ledger.length = 0
  fleet.coordinator.hub.sent.clear()
  return fleet
}

/**
 * Rolls a change over a fleet of which a third is offline for a month, and checks that each box takes it
 * once.
 */
export const runOfflineThirdStory = async (fleet: ManyClusters, changed: string): Promise<void> => {
  const all = fleet.sites.map(({ name }) => name)
  const offline = all.filter((_, at) => at % 3 === 2)
  for (const name of offline) await fleet.disconnect(name)
  await fleet.step(60_000)
  const applied = await applyTemplate(fleet, changed, '--wait')
  expect(applied).toMatchObject({ code: 0 })
  const before = await readTemplate(fleet)
  expect(before.counts).toMatchObject({
    current: all.length - offline.length,
    behind: offline.length,
    offline: offline.length,
  })
  expect(before.boxes[2]).toMatchObject({ revision: 1, reason: { text: 'unreachable: edge-3-host' } })

  await fleet.step(30 * 86_400_000)
  await fleet.restart()
  await pruneHistory(fleet.coordinator.context, new AbortController().signal)
  for (const name of offline) await fleet.connect(name)
  await fleet.until(rolloutIdIn(applied), ({ state }) => state === 'done')
  expect(fleet.restarted()).toEqual(all)
  expect((await readTemplate(fleet)).boxes.map(({ revision, state }) => [revision, state])).toEqual(
    all.map(() => [2, 'current']),
  )
}
