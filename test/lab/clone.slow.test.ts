import { HostResponseSchema, RunResponseSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { readStepJournals } from './drover/journal-triggers.ts'
import { listResources, openSite, describeHost, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const SPEC =
  'cluster: home\nk3s: { version: VERSION }\nservers: { names: [one] }\nnetwork: { node: 10.0.0.0/24 }\n'

// This test is slow because the coordinator considers a cloned host gone only after two minutes without
// contact.
describe.skipIf(skipOrFail())('a cloned host', () => {
  let site: Site
  let one: Host

  beforeAll(async () => {
    site = await openSite({ name: 'clone', hosts: { one: 'server' } })
    one = site.lab.host('one')
  })
  afterAll(() => site.close())

  test('no steps run on a host or its clone until the clone is stopped and the host is approved again', async () => {
    const clone = await site.lab.addHost({ name: 'clone', copyOf: 'one' })
    const finding = await until(
      'the clone to be noticed',
      async () =>
        (await describeHost(site, 'one')).findings.find(({ code }) => code === 'host.clone') ?? null,
      { limitMs: 120_000, everyMs: 500 },
    )
    expect(finding.args).toEqual({ host: 'one' })
    expect(await site.must(['describe', 'host', 'one'])).toContain('another machine is using the key of one')
    expect((await listResources(site, 'hosts', HostResponseSchema)).map(({ name }) => name)).toEqual(['one'])
    const since = Date.now()
    const applied = await site.drover(['apply', '-f', site.spec('home', SPEC), '--yes'])
    expect(applied).toMatchObject({
      code: 0,
      stdout: expect.stringContaining(
        'WARNING  another machine is using the key of one, so neither gets any steps',
      ) as string,
    })
    const waits = await until(
      'the wait',
      async () =>
        /WAIT one.*: two machines are using its key.*/.exec(await site.must(['status', 'home']))?.[0] ?? null,
    )
    expect(waits).toContain(
      'ends when the clone is stopped or has its own key, and you have run drover approve host one',
    )
    expect(await site.drover(['approve', 'host', 'one'])).toMatchObject({
      code: 3,
      stderr: expect.stringContaining('Stop the clone') as string,
    })
    expect([one, clone].map((host) => readStepJournals(host, since))).toEqual([[], []])
    await clone.powerCut()
    await until(
      'the copy to be gone for long enough',
      async () => ((await site.drover(['approve', 'host', 'one'])).code === 0 ? true : null),
      { limitMs: 300_000, everyMs: 2_000 },
    )
    expect((await describeHost(site, 'one')).findings.map(({ code }) => code)).not.toContain('host.clone')
    const status = () => site.must(['status', 'home'])
    // The plan has the address of whichever machine was connected.
    if (applied.stdout.includes(clone.address)) {
      await until('the advice', async () => (await status()).includes('drover apply home') || null, {
        limitMs: 60_000,
        saw: status,
      })
      await site.must(['apply', 'home', '--yes'])
    }
    await until(
      'the cluster',
      async () => ((await listResources(site, 'runs', RunResponseSchema))[0]?.state === 'done' ? true : null),
      { limitMs: 200_000, saw: status },
    )
    await site.must(['delete', 'cluster', 'home', '--confirm', 'home', '--wait'], { timeoutMs: 200_000 })
  })
})
