import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { openSite, describeHost, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const SPEC = `cluster: lasting
k3s: { version: VERSION, origin: cache }
servers: { names: [one] }
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }
`

describe.skipIf(skipOrFail())("rotating the coordinator's TLS key", () => {
  let site: Site
  beforeAll(async () => {
    site = await openSite({ name: 'new-certificate', hosts: { one: 'server', two: 'spare', three: null } })
    await site.must(['apply', '-f', site.spec('lasting', SPEC), '--yes', '--wait'], { timeoutMs: 580_000 })
  }, 900_000)
  afterAll(() => site.close())

  const isConnected = async (name: string): Promise<true | null> =>
    (await describeHost(site, name)).online ? true : null
  const pinIn = (file: string): string => /sha256\/\/[^"]+/.exec(readFileSync(file, 'utf8'))?.[0] ?? ''

  test("after the coordinator's TLS key is rotated, the CLI and all hosts reconnect, even one that was off", async () => {
    const { lab } = site
    const profile = join(site.adminDir, 'profile.json')
    const before = pinIn(profile)
    await lab.host('two').powerCut()
    const output = await site.coordinatorCli('rotate', 'tls')
    await site.killCoordinator()
    await site.startCoordinator()
    expect(output).toContain(pinIn(profile))
    expect(pinIn(profile)).not.toBe(before)
    await until('the server to be connected', () => isConnected('one'))
    await lab.host('two').boot()
    await until('the one that was off to be connected', () => isConnected('two'))

    // Steps open their own connections to the coordinator, so test a backup upload and a k3s download on a
    // joining host.
    await site.must(['snapshot', 'create', 'lasting', '--wait'], { timeoutMs: 120_000 })
    await until('the copy of the snapshot', async () =>
      /manual-\S+.*coordinator/.test(await site.must(['get', 'snapshots'])) ? true : null,
    )
    await site.join(lab.host('three'), '--label', 'role=worker')
    await site.inventory('three')
    const grown = `${SPEC}agents: { names: [two, three] }\n`
    await site.must(['apply', '-f', site.spec('grown', grown), '--yes', '--wait'], { timeoutMs: 280_000 })
  }, 900_000)
})
