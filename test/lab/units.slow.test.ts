import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { prepareK3sBinary } from './drover/k3s-binary.ts'
import { createLaptop, type Laptop } from './drover/laptop.ts'
import { readBootCount } from './drover/maintenance-lab.ts'
import { ensureSharedReleaseBuild } from './drover/release.ts'
import type { Host } from './host.ts'
import { type Lab, openLab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { publishDebs, useLocalAptSuites } from './steps/package-repositories.ts'

const OTHER_BUILD = '0.8.0-000000000000'
const POLL = { timeout: 300_000, interval: 1000 }

/** Debian has no systemd 239, so these imitate it. /usr/sbin comes before /usr/bin on every search path. */
const OLD_SYSTEMD = {
  systemctl: `[ "$1" != --version ] || exec echo 'systemd 239 (239-82.el8)'`,
  'systemd-run': `case "$*" in *OOMPolicy=*) echo 'Unknown assignment: OOMPolicy' >&2; exit 1 ;; esac
[ ! -e /root/refuse-units ] || { echo 'Failed to start transient service unit: Access denied' >&2; exit 1; }`,
}

describe.skipIf(skipOrFail())("a host without D-Bus, whose systemd-run doesn't know OOMPolicy", () => {
  const work = mkdtempSync(join(tmpdir(), 'drover-units-'))
  let lab: Lab
  let laptop: Laptop
  let one: Host
  const up = (): string => `drover up root@10.0.0.11 -y ${laptop.k3sOptions}`

  beforeAll(async () => {
    const k3s = await prepareK3sBinary(work)
    process.stdout.write(`units: on ${k3s.description}\n`)
    const hosts = [{ name: 'one', node: !k3s.isReal, k3sReal: k3s.isReal }]
    lab = await openLab({ name: `units-${String(process.pid)}`, hosts })
    one = lab.host('one')
    const release = await ensureSharedReleaseBuild(join(work, 'out'))
    laptop = createLaptop(lab, { home: join(work, 'home'), k3s, release })
    await laptop.trust(one)
    await laptop.must('drover release-key create')
    await one.must('systemctl mask --now dbus.socket dbus.service')
    for (const [name, lines] of Object.entries(OLD_SYSTEMD))
      await one.writeFile(`/usr/sbin/${name}`, `#!/bin/sh\n${lines}\nexec /usr/bin/${name} "$@"\n`, 0o755)
  })
  afterAll(async () => {
    await lab.close()
    rmSync(work, { recursive: true, force: true })
  })

  test("drover up shows the inventory's error", async () => {
    await one.must('touch /root/refuse-units')
    const { code, stderr } = await laptop.sh(up())
    await one.must('rm /root/refuse-units; systemctl restart drover-agent')
    expect([code, stderr]).toEqual([1, expect.stringMatching(/the inventory failed: .*Access denied/)])
  })

  test('drover up creates a cluster', async () => {
    expect((await one.sh('systemd-run --wait true')).stderr).toContain('Failed to connect to bus')
    await laptop.must(up())
    expect(await laptop.must('kubectl get nodes')).toMatch(/one +Ready/)
  })

  test('an OS update is installed', async () => {
    await useLocalAptSuites(one, ['lab'])
    await publishDebs(one, [{ name: 'tool', version: 1 }])
    await one.must('apt-get update; apt-get install -y tool')
    await publishDebs(one, [{ name: 'tool', version: 2 }])
    await laptop.must('drover upgrade os home --yes --wait')
    expect(await one.must('dpkg-query --show tool')).toBe('tool\t2\n')
  })

  test('the Drover agent updates itself', async () => {
    const release = await one.must('readlink /opt/drover/current')
    await one.must(`cd /opt/drover; systemctl stop drover-agent
mv "$(readlink current)" releases/${OTHER_BUILD}; ln -sfn releases/${OTHER_BUILD} current; systemctl start drover-agent`)
    const listed = async () => (await laptop.sh('drover upgrade agents --dry-run')).stdout
    await expect.poll(listed, POLL).toContain(OTHER_BUILD)
    expect(await laptop.must('drover upgrade agents -y --wait')).toContain('1 host updated')
    expect(await one.must('readlink /opt/drover/current')).toBe(release)
  })

  test('a Drover agent that is killed during the inventory leaves no files and no unit', async () => {
    const left = () =>
      one.must("ls /run/drover/commands; systemctl list-units -a --no-legend 'drover-command-*'")
    await one.must(`systemctl restart drover-agent; pid=$(systemctl show -p MainPID --value drover-agent)
until ls /run/drover/commands/$pid-*/stdout; do sleep 0.05; done 2>/dev/null; kill -9 $pid`)
    await expect.poll(left, POLL).toBe('')
  })

  test('drover reboot reboots the host without logind', async () => {
    const boots = readBootCount(one)
    await laptop.must('drover reboot one --yes')
    await expect.poll(() => readBootCount(one), POLL).toBe(boots + 1)
  })
})
