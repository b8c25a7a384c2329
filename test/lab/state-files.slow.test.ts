import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { HostResponseSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import * as z from 'zod'
import { bundleAll } from '../../scripts/bundle/bundle.ts'
import { makePackages } from '../../scripts/package/make-packages.ts'
import { nativeArch } from '../../scripts/package/arches.ts'
import type { Host } from './host.ts'
import { openLab, type Lab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const arch = nativeArch()
const MINUTE_MS = 60_000

describe.skipIf(skipOrFail())('recovery from damaged state files on systemd hosts', () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-state-'))
  let lab: Lab
  let main: Host
  let one: Host

  beforeAll(async () => {
    lab = await openLab({ name: `state-${String(process.pid)}`, hosts: [{ name: 'main' }, { name: 'one' }] })
    main = lab.host('main')
    one = lab.host('one')
    const { archives } = await makePackages({
      places: { root, cache: join(root, 'node_modules/.cache/drover-package') },
      out: folder,
      version: '1.0.0',
      arches: [arch],
      fast: true,
      programs: await bundleAll(join(folder, 'programs'), '1.0.0'),
      say: () => undefined,
    })
    await main.writeFile('/root/archive.tar.gz', readFileSync(archives.get(arch) ?? ''))
    await main.must(
      `tar -xzf archive.tar.gz && ./drover-1.0.0-linux-${arch}/install-coordinator.sh && drover init --advertise https://${main.address}:8443`,
      { timeoutMs: 5 * MINUTE_MS },
    )
    await one.must(await main.must('drover join-command --quiet'), { timeoutMs: 5 * MINUTE_MS })
  })
  afterAll(async () => {
    await lab.close()
    rmSync(folder, { recursive: true })
  })

  const BACKUP = '/var/lib/drover-coordinator/backups/by-hand.db'
  const pid = (): Promise<string> => main.must('systemctl show -p MainPID --value drover-coordinator')
  const waitForHostOnline = (): Promise<true> =>
    until('the host to be connected', async () => {
      const { code, stdout } = await main.sh('drover get hosts -o json')
      const hosts = code === 0 ? z.array(HostResponseSchema).parse(JSON.parse(stdout)) : []
      return hosts.some(({ name, state, online }) => name === 'one' && state === 'active' && online) || null
    })
  const waitForAgentState = (state: string): Promise<string> =>
    until(`the agent to be ${state}`, async () => {
      const { stdout } = await one.sh('cat /run/drover/agent-state.json')
      return stdout.includes(`"state":"${state}"`) ? stdout : null
    })

  test('the agent recovers from state files emptied by a power cut and logs each repair', async () => {
    await waitForHostOnline()
    const files = ['boot.json', 'enrolment.json', 'fences.json', 'keys/seal.json']
    await one.must(`cd /var/lib/drover; for f in ${files.join(' ')}; do : >$f; done`)
    await one.powerCut()
    await one.boot()
    await waitForAgentState('enrolled')
    const log = await one.must('journalctl --sync; journalctl -u drover-agent -o cat --no-pager')
    for (const file of files) expect(log).toMatch(new RegExp(`^/var/lib/drover/${file}:? is .*; .*$`, 'm'))
  })

  test('an agent with an empty agent.json asks for a join command, and keeps its identity when one is run', async () => {
    const before = await one.must('cat /var/lib/drover/enrolment.json')
    await one.must('systemctl stop drover-agent; : >/etc/drover/agent.json; systemctl start drover-agent')
    expect(await waitForAgentState('refused')).toContain(
      "agent.json: is empty. If you can't fix it, run a join command again",
    )
    const output = await one.must(await main.must('drover join-command --quiet'), {
      timeoutMs: 5 * MINUTE_MS,
    })
    expect(output).toContain('It was already enrolled, so the join command has not been used up')
    expect(await one.must('cat /var/lib/drover/enrolment.json')).toBe(before)
  })

  test('`drover-coordinator restore` restores a backup and restarts the service, and hosts reconnect', async () => {
    await waitForHostOnline()
    await main.must(`drover-coordinator backup ${BACKUP}`)
    await main.must('drover join-command')
    const tokens = async (): Promise<number> =>
      (JSON.parse(await main.must('drover get tokens -o json')) as unknown[]).length
    const before = await pid()
    const had = await tokens()
    const output = await main.must(`drover-coordinator restore ${BACKUP} --yes`)
    expect(output).toMatch(
      /hosts +1\n[^]*The previous one is now \/[^]*The coordinator is running again\.\n[^]*drover recovery\n$/,
    )
    await waitForHostOnline()
    expect([await pid(), await tokens()]).toEqual([expect.not.stringMatching(before), had - 1])
    expect(await main.must('find /var/lib/drover-coordinator ! -user drover')).toBe('')
  })

  test('a coordinator with an empty database file says so and prints a restore command that works', async () => {
    await main.powerCut()
    await main.boot()
    await main.must(
      'systemctl stop drover-coordinator; cd /var/lib/drover-coordinator; : >drover.db; rm -f drover.db-*; systemctl start drover-coordinator || true',
    )
    const match = await until('the message', async () => {
      const { stdout } = await main.sh('journalctl -u drover-coordinator -o cat --no-pager')
      return /drover\.db is empty\.\n[^]*?: sudo (drover-coordinator restore \S+)/.exec(stdout)
    })
    expect(await main.must(`${match[1] ?? ''} --yes`)).toContain('The coordinator is running again.')
    await waitForHostOnline()
  })
})
