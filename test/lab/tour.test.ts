import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { HostResponseSchema, RunResponseSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import * as z from 'zod'
import { runCommand, runOrThrow, type ExecResult } from './command.ts'
import { prepareK3sBinary, type K3sBinary } from './drover/k3s-binary.ts'
import { waitForJournalRecord } from './drover/journal-triggers.ts'
import { leftoversOfK3s, type HostFingerprint, captureHostFingerprint } from './drover/host-fingerprint.ts'
import { type ReadmeTourBlock, parseReadmeTour } from './drover/read-tour.ts'
import type { Host } from './host.ts'
import { openLab, type Lab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const { version } = JSON.parse(readFileSync(`${root}package.json`, 'utf8')) as { version: string }
const ARCHIVE = `drover-${version}-linux-amd64.tar.gz`
const NAMES = ['one', 'two', 'three'] as const

describe.skipIf(skipOrFail())('the README tour, run on three hosts', () => {
  const blocks = parseReadmeTour(readFileSync(`${root}README.md`, 'utf8'))
  const work = `/tmp/drover-tour-${String(process.pid)}`
  let lab: Lab
  let k3s: K3sBinary
  let one: Host
  let bare: Readonly<Record<string, HostFingerprint>> = {}
  const outputsByBlock = new Map<string, string>()

  const block = (snippet: string): ReadmeTourBlock => {
    const found = blocks.filter(({ text }) => text.includes(snippet))
    if (found.length !== 1 || found[0] === undefined)
      throw new Error(`${String(found.length)} blocks hold ${snippet}`)
    return found[0]
  }
  const hostsOf = ({ on }: ReadmeTourBlock): Host[] =>
    on === 'each host' ? NAMES.map((name) => lab.host(name)) : [lab.host(on)]
  const runOn = (host: Host, text: string): Promise<ExecResult> => host.sh(text, { timeoutMs: 280_000 })
  const must = (host: Host, text: string): Promise<string> => host.must(text, { timeoutMs: 280_000 })

  const runBlock = async (snippet: string): Promise<string> => {
    const { text, paste, needsK3s, ...where } = block(snippet)
    if (needsK3s) await one.writeFile('/root/k3s', readFileSync(k3s.path), 0o755)
    const outputs: string[] = []
    for (const host of hostsOf({ text, paste, needsK3s, ...where })) outputs.push(await must(host, text))
    for (const name of paste) outputs.push(await must(lab.host(name), outputs[0] ?? ''))
    const output = outputs.join('')
    outputsByBlock.set(snippet, output)
    return output
  }
  const runs = async (): Promise<z.infer<typeof RunResponseSchema>[]> => {
    const answer = await one.sh('drover get runs -o json')
    return answer.code === 0 ? z.array(RunResponseSchema).parse(JSON.parse(answer.stdout)) : []
  }

  beforeAll(async () => {
    k3s = await prepareK3sBinary(work)
    process.stdout.write(`tour: on ${k3s.description}\n`)
    lab = await openLab({
      name: `tour-${String(process.pid)}`,
      hosts: NAMES.map((name) => ({ name, node: !k3s.isReal, k3sReal: k3s.isReal })),
    })
    one = lab.host('one')
    bare = Object.fromEntries(
      await Promise.all(
        NAMES.map(
          async (name) =>
            [name, await captureHostFingerprint(lab.host(name), { without: ['/root'] })] as const,
        ),
      ),
    )
  })
  afterAll(async () => {
    await lab.close()
    await runCommand(['rm', '-rf', work])
  })

  test('the README tour has exactly the code blocks that this test runs, each on the expected host', () => {
    expect(blocks.map(({ on, text }) => `${on}: ${text.split('\n')[0] ?? ''}`)).toEqual([
      'in the repository: npm run package',
      'one: tar xf drover-*-linux-amd64.tar.gz',
      'one: drover init --advertise https://10.0.0.11:8443',
      'one: drover join-command --label role=server',
      'one: drover join-command --label role=worker --count 2',
      'one: drover get hosts -o wide',
      'one: drover artifacts import k3s --version v1.36.2+k3s1',
      'one: cp /opt/drover-coordinator/current/examples/small.yaml .',
      'one: drover apply -f small.yaml --yes --wait',
      'one: drover status',
      'one: drover delete cluster home --confirm home --wait',
      'each host: sh /opt/drover/current/install.sh --uninstall',
      'one: cd drover-*-linux-amd64 && ./install-coordinator.sh --uninstall --purge',
    ])
  })

  test("the README tour's archive builds and installs, and each command prints the next one", async () => {
    await runOrThrow(['sh', '-euc', `${block('npm run package').text.trim()} -- --fast`], {
      cwd: root,
      timeoutMs: 280_000,
    })
    await one.writeFile(`/root/${ARCHIVE}`, readFileSync(`${root}dist/${ARCHIVE}`))
    expect(await runBlock('tar xf')).toContain('drover init --advertise https://10.0.0.11:8443')
    expect(await runBlock('drover init')).toContain('drover join-command --count 2')
  })

  test("the README tour's join commands enrol three hosts", async () => {
    expect(await runBlock('role=server')).toContain('This host is enrolled')
    expect((await runBlock('role=worker')).match(/This host is enrolled/g)).toHaveLength(2)
    await until('three inventories', async () => {
      const hosts = z.array(HostResponseSchema).parse(JSON.parse(await must(one, 'drover get hosts -o json')))
      return hosts.length === 3 && hosts.every(({ inventory }) => Object.keys(inventory).length === 3)
        ? true
        : null
    })
    const stdout = await runBlock('get hosts -o wide')
    for (const name of NAMES)
      expect(stdout).toMatch(new RegExp(`^${name} +active +connected.*${lab.host(name).address}`, 'm'))
  })

  test("the run started by `drover apply` completes although the coordinator's host reboots midway", async () => {
    expect(await runBlock('artifacts import')).toContain(k3s.version)
    expect(await runBlock('drover plan')).toMatch(/^server +one +[^]*Approve it with: drover approve fc-/m)
    const since = Date.now()
    const apply = runOn(one, block('drover apply').text)
    await waitForJournalRecord({ host: one, kind: 'k3s.start', type: 'RECEIVED', since })
    await one.reboot()
    expect((await apply).code).not.toBe(0)
    const ended = await until(
      'the end of the run',
      async () => (await runs()).find(({ state }) => state !== 'running' && state !== 'waiting') ?? null,
      { limitMs: 240_000, everyMs: 1000 },
    )
    expect(ended).toMatchObject({ state: 'done', planned: 10 })
  })

  test("the README's kubeconfig commands work", async () => {
    const stdout = await runBlock('drover kubeconfig')
    expect(stdout).toContain('API up')
    expect(stdout.match(/^(?:one|two|three) +Ready/gm)).toHaveLength(3)
  })

  test("the coordinator's unit has a watchdog and a memory limit", async () => {
    const stdout = await must(one, 'systemctl show drover-coordinator -p WatchdogUSec -p MemoryMax')
    expect(stdout.trim().split('\n').toSorted()).toEqual(['MemoryMax=1073741824', 'WatchdogUSec=3min'])
  })

  test("the README tour's uninstall commands restore all three hosts to their original state", async () => {
    expect(await runBlock('drover delete cluster')).toMatch(
      /run run-[a-z2-7]{16} done\nDone: \d+ steps? in .*\nNext: drover .*\n$/,
    )
    await runBlock('current/install.sh')
    await runBlock('--uninstall --purge')
    for (const name of NAMES) {
      const left = leftoversOfK3s(
        bare[name] ?? [],
        await captureHostFingerprint(lab.host(name), { without: ['/root'] }),
      )
      expect(left).toEqual([])
    }
  })
})
