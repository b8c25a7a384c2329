import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const LIMIT = { timeoutMs: 900_000 }
const PLANTED = 'zebra7planted'
const FIRST = `${PLANTED} it's "a" $& $1 \\n \${secret:db}\n---\n# é 🔑\t\u2028: {x}\r\n`
const SECOND = `0644: ${PLANTED} 'second'`

const SPEC = `cluster: home
k3s: { version: VERSION, origin: cache }
servers: { names: [one] }
snapshots: false
options: { disable: [traefik, servicelb, metrics-server, local-storage, coredns] }
addons:
  - { name: db, manifest: db.yaml }
`

const MANIFEST = `apiVersion: v1
kind: Secret
metadata:
  name: db
stringData:
  password: \${secret:db}
  config.json: '{"password": "\${secret:db}"}'
  literal: $\${secret:db}
`

/** The API server refuses the value as a label, and quotes it. */
const REFUSED = `${MANIFEST}---
apiVersion: v1
kind: ConfigMap
metadata: { name: refused, labels: { a: "\${secret:db}" } }
`

describe.skipIf(skipOrFail())('named secrets', () => {
  let site: Site
  let one: Host
  const outputs: string[] = []

  beforeAll(async () => {
    site = await openSite({ name: 'secrets', hosts: { one: 'server' } })
    one = site.lab.host('one')
    writeFileSync(join(site.adminDir, 'db.yaml'), MANIFEST)
  })
  afterAll(() => site.close())

  const drover = async (args: readonly string[], stdin = '', code = 0): Promise<string> => {
    const done = await site.drover(args, { ...LIMIT, stdin })
    const output = `${done.stdout}${done.stderr}`
    outputs.push(output)
    expect({ code: done.code, output }).toMatchObject({ code })
    return output
  }

  const expectInCluster = async (value: string): Promise<void> => {
    const { data = {}, stringData } = JSON.parse(
      await one.must('k3s kubectl get secret db -o json'),
    ) as Partial<Record<'data' | 'stringData', Record<string, string>>>
    // The stand-in doesn't turn stringData into data.
    const read = (key: string): string =>
      stringData?.[key] ?? Buffer.from(data[key] ?? '', 'base64').toString()
    expect([read('password'), JSON.parse(read('config.json')), read('literal')]).toEqual([
      value,
      { password: value },
      '${secret:db}',
    ])
  }

  test('the first plan names the missing secret, and then any value arrives in a Kubernetes Secret', async () => {
    const apply = ['apply', '-f', site.spec('home', SPEC), '--yes', '--wait']
    expect(await drover(apply, '', 3)).toContain('drover secret set db --cluster home')
    await drover(['secret', 'set', 'db', '--cluster', 'home'], FIRST)
    await drover(apply)
    await expectInCluster(FIRST)
  })

  test('a new value is rolled out by the next apply', async () => {
    expect(await drover(['secret', 'set', 'db'], `${SECOND}\n`)).toContain('drover apply home')
    expect(await drover(['apply', 'home', '--yes', '--wait'])).toContain('the secret db has a new value')
    await expectInCluster(SECOND)
    expect(JSON.parse(await drover(['plan', 'home', '-o', 'json']))).toMatchObject({ quiet: true })
  })

  test("k3s's error and log quote the value, and Drover masks it", async ({ skip }) => {
    skip(!site.k3s.isReal, "the stand-in doesn't validate labels")
    writeFileSync(join(site.adminDir, 'db.yaml'), REFUSED)
    await drover(['apply', '-f', site.spec('home', SPEC), '--yes'])
    await until('the error of k3s', async () =>
      (await drover(['get', 'addons', '-o', 'json'])).includes('[secret]') ? true : null,
    )
    expect(await one.must('journalctl -u k3s --no-pager')).toContain(PLANTED)
    expect(await drover(['logs', 'one', '--unit', 'k3s'])).toMatch(/Invalid value: \S*\[secret\]/)
  })

  test('no value is in any output, the support bundle, the database or the journal', async () => {
    const bundle = join(site.adminDir, 'support.tar.gz')
    await site.drover(['doctor', '--bundle', bundle], LIMIT)
    for (const list of ['secrets', 'events', 'audit', 'runs', 'plans', 'hosts', 'clusters', 'spec'])
      await drover(['get', list, '-o', 'json'])
    outputs.push(
      (await site.lab.admin.exec(['tar', '-xzOf', bundle])).stdout,
      readFileSync(join(site.adminDir, 'coordinator.log'), 'utf8'),
      await one.must("journalctl --no-pager -u 'drover*'"),
    )
    expect(outputs.slice(-3).map((output) => output.length > 0)).toEqual([true, true, true])
    expect(outputs.filter((output) => output.includes(PLANTED))).toEqual([])
    const folders = [join(site.adminDir, 'coordinator'), join(one.root, 'var/lib/drover')]
    const found = await site.lab.admin.exec(['grep', '-rlF', '--devices=skip', PLANTED, ...folders])
    expect([found.code, found.stdout]).toEqual([1, ''])
  })
})
