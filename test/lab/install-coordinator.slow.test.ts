import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { bundleAll } from '../../scripts/bundle/bundle.ts'
import { makePackages } from '../../scripts/package/make-packages.ts'
import { nativeArch } from '../../scripts/package/arches.ts'
import type { Host } from './host.ts'
import { openLab, type Lab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const arch = nativeArch()
const DATA = '/var/lib/drover-coordinator'

describe.skipIf(skipOrFail())('install-coordinator.sh on a systemd host', () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-coordinator-'))
  let lab: Lab
  let host: Host
  let untouched = ''

  const install = (version: string, args = '') =>
    host.sh(`/root/drover-${version}-linux-${arch}/install-coordinator.sh ${args}`)
  const installedFiles = (): Promise<string> =>
    host.must(
      'find /opt /usr/local /etc/systemd/system /var/lib/drover* -printf "%p %m %u\\n" 2>/dev/null | sort; getent passwd drover || true',
    )
  const pid = (): Promise<string> => host.must('systemctl show -p MainPID --value drover-coordinator')
  const fetchWhenUp = (path: string) =>
    host.sh(
      `for i in $(seq 100); do curl -fsk https://127.0.0.1:8443${path} && exit; sleep 0.1; done; exit 1`,
    )

  const unpack = async (version: string): Promise<void> => {
    const programs = await bundleAll(join(folder, version), version)
    const places = { root, cache: join(root, 'node_modules/.cache/drover-package') }
    const { archives } = await makePackages({
      places,
      out: join(folder, version),
      version,
      arches: [arch],
      fast: true,
      programs,
      say: () => undefined,
    })
    await host.writeFile('/root/archive.tar.gz', readFileSync(archives.get(arch) ?? ''))
    await host.must('tar -xzf archive.tar.gz && rm archive.tar.gz')
  }

  beforeAll(async () => {
    lab = await openLab({ name: `coordinator-${String(process.pid)}`, hosts: [{ name: 'host' }] })
    host = lab.host('host')
    untouched = await installedFiles()
    await unpack('1.0.0')
  })

  afterAll(async () => {
    await lab.close()
    rmSync(folder, { recursive: true })
  })

  test('the installer rejects an incomplete or wrong-architecture archive before changing anything', async () => {
    await host.must(
      `cp -r drover-1.0.0-linux-${arch} drover-0.0.0-linux-${arch}; cd drover-0.0.0-linux-${arch}; rm drover.cjs; printf '#!/bin/sh\\nexit 1\\n' >node`,
    )
    const { code, stderr } = await install('0.0.0')
    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(/drover\.cjs is missing[^]*does not start here/),
    ])
    expect(await installedFiles()).toBe(untouched)
  })

  test('a fresh install prints the `drover init` command and leaves the service inactive, not failed', async () => {
    const { code, stdout, stderr } = await install('1.0.0')
    expect([code, stderr]).toEqual([0, ''])
    expect(stdout).toContain(`sudo drover init --advertise https://${host.address}:8443`)
    expect(
      await host.must(
        `stat -c '%a %U' ${DATA}; systemctl is-enabled drover-coordinator; systemctl is-failed drover-coordinator || true`,
      ),
    ).toBe('700 drover\nenabled\ninactive\n')
    expect(await host.must('drover-coordinator --version; drover --version')).toBe('1.0.0\n1.0.0\n')
  })

  test('after init, the coordinator runs as user drover and serves install.sh and the agent archives', async () => {
    const answer = JSON.parse(
      await host.must(`drover-coordinator init --advertise https://${host.address}:8443`),
    ) as { pin: string }
    await host.must('systemctl start drover-coordinator')
    const { stdout } = await fetchWhenUp('/install.sh')
    expect(stdout).toContain(`PIN='${answer.pin}'`)
    const [, sha256, size] =
      new RegExp(`^BUNDLES='${arch} gz ([0-9a-f]{64}) ([0-9]+) \\S+-[0-9a-f]{12}'`, 'm').exec(stdout) ?? []
    expect(
      await host.must(
        `curl -fsk https://127.0.0.1:8443/artifacts/sha256/${sha256 ?? ''} | tee /tmp/agent | sha256sum | cut -c1-64; stat -c %s /tmp/agent`,
      ),
    ).toBe(`${sha256 ?? ''}\n${size ?? ''}\n`)
    expect(
      await host.must(
        `find ${DATA} ! -user drover; ps -o user= -p $(systemctl show -p MainPID --value drover-coordinator)`,
      ),
    ).toBe('drover\n')
  })

  test("the coordinator's unit has a `systemd-analyze security` score of at most 1.7", async () => {
    const { stdout } = await host.sh(
      'systemd-analyze security drover-coordinator.service --no-pager | tail -n 1',
    )
    expect(Number(/: ([\d.]+) /.exec(stdout)?.[1])).toBeLessThanOrEqual(1.7)
  })

  test("running the installer again changes nothing and doesn't restart the coordinator", async () => {
    const before = [
      await pid(),
      await host.must('readlink /opt/drover-coordinator/current; ls /opt/drover-coordinator/releases'),
    ]
    expect((await install('1.0.0')).code).toBe(0)
    expect([
      await pid(),
      await host.must('readlink /opt/drover-coordinator/current; ls /opt/drover-coordinator/releases'),
    ]).toEqual(before)
  })

  test('upgrading the coordinator backs up its database first and keeps its data', async () => {
    await unpack('1.1.0')
    const keys = await host.must(`cat ${DATA}/keys/* | sha256sum`)
    const { code, stdout } = await install('1.1.0')
    expect([code, stdout]).toEqual([
      0,
      expect.stringMatching(/from 1\.0\.0 to 1\.1\.0[^]*Database backed up to [^]*is running\.\n/),
    ])
    const [, backup = ''] = /backed up to (.*)\n/.exec(stdout) ?? []
    expect(await host.must(`head -c 15 ${backup}; echo; stat -c '%a %U' ${backup}`)).toBe(
      'SQLite format 3\n600 drover\n',
    )
    expect(await host.must(`cat ${DATA}/keys/* | sha256sum`)).toBe(keys)
    expect((await fetchWhenUp('/install.sh')).stdout).toContain("VERSION='1.1.0'")
    expect(await host.must('ls /opt/drover-coordinator/releases | cut -d- -f1')).toBe('1.0.0\n1.1.0\n')
  })

  test('if a new release crashes, the installer prints the backup path and a working rollback command', async () => {
    await host.must(
      `cp -r drover-1.1.0-linux-${arch} drover-2.0.0-linux-${arch}; cd drover-2.0.0-linux-${arch}; echo 2.0.0 >VERSION; echo 'console.error("cannot go on"); process.exit(1)' >coordinator.mjs`,
    )
    const { code, stderr } = await install('2.0.0')
    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(/cannot go on[^]*Database backup[^]*releases\/1\.1\.0-/),
    ])
    await host.must('/opt/drover-coordinator/releases/1.1.0-*/install-coordinator.sh')
    expect((await fetchWhenUp('/install.sh')).stdout).toContain("VERSION='1.1.0'")
  })

  test('the installer makes `sudo drover` work without /usr/local/bin in PATH, and keeps proxy settings', async () => {
    await host.must(
      `printf '#!/bin/sh\\nwhile [ "$1" = -n ] || [ "$1" = -- ]; do shift; done\\nPATH=/sbin:/bin:/usr/sbin:/usr/bin exec "$@"\\n' >/usr/bin/sudo; chmod +x /usr/bin/sudo`,
    )
    expect((await host.sh('sudo drover --version')).code).not.toBe(0)
    const proxies = 'HTTPS_PROXY=http://proxy.example:3128 NO_PROXY=10.0.0.0/8'
    await host.must(`${proxies} /root/drover-1.1.0-linux-${arch}/install-coordinator.sh`)
    expect(await host.must('sudo drover --version; sudo drover-coordinator --version')).toBe('1.1.0\n1.1.0\n')
    expect((await install('1.1.0')).code).toBe(0)
    expect(
      await host.must(`tr '\\0' '\\n' </proc/${(await pid()).trim()}/environ | grep _PROXY | sort`),
    ).toBe('HTTPS_PROXY=http://proxy.example:3128\nHTTP_PROXY=\nNO_PROXY=10.0.0.0/8\n')
    expect((await install('1.1.0', '--uninstall')).code).toBe(0)
    expect(await host.must('ls /usr/bin | grep drover || true; rm /usr/bin/sudo')).toBe('')
    expect((await install('1.1.0')).code).toBe(0)
  })

  test('--uninstall keeps the data for a later reinstall, and --purge removes everything', async () => {
    expect((await install('1.1.0', '--uninstall')).stdout).toContain(`Kept: ${DATA}`)
    expect(
      await host.must(
        `ls /opt /usr/local/bin; ls ${DATA}/drover.db; systemctl is-active drover-coordinator || true`,
      ),
    ).toBe(`/opt:\n\n/usr/local/bin:\n${DATA}/drover.db\ninactive\n`)
    expect((await install('1.1.0')).stdout).toContain('is running.')
    expect((await fetchWhenUp('/install.sh')).code).toBe(0)
    expect((await install('1.1.0', '--uninstall --purge')).code).toBe(0)
    expect(await installedFiles()).toBe(untouched)
  })
})
