import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { type K3sBinary, prepareK3sBinary } from './drover/k3s-binary.ts'
import { createLaptop, type Laptop } from './drover/laptop.ts'
import { ensureSharedReleaseBuild } from './drover/release.ts'
import { installUpstreamK3s, unitInvocationOf } from './drover/upstream-install.ts'
import { type Lab, openLab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const ONE = 'root@10.0.0.11'
const BOARD = 'root@10.0.0.12'

/** A change to a host, and the command that undoes it. */
type Change = readonly [change: string, undo: string]

const stub = (name: string, argument: string, output: string): Change => [
  `printf '#!/bin/sh\\ncase "$*" in ${argument}) echo ${output};; *) exec /usr/bin/${name} "$@";; esac\\n' >/usr/local/bin/${name}; chmod +x /usr/local/bin/${name}`,
  `rm /usr/local/bin/${name}`,
]

const zfs = (version: string): readonly Change[] => [
  stub('findmnt', '*FSTYPE*', 'zfs'),
  [
    `mount -t tmpfs none /sys/module; mkdir /sys/module/zfs; echo ${version} >/sys/module/zfs/version`,
    'umount /sys/module',
  ],
]

const NO_KMSG: Change = [
  'touch /run/kmsg; mount --bind /dev/kmsg /run/kmsg; umount -l /dev/kmsg; rm /dev/kmsg',
  'touch /dev/kmsg; mount --bind /run/kmsg /dev/kmsg; umount -l /run/kmsg',
]

/** The machine's own value stays as it is. */
const readOnlyPanic = (value: number): Change => [
  `echo ${String(value)} >/run/panic; mount --bind -o ro /run/panic /proc/sys/kernel/panic`,
  'umount /proc/sys/kernel/panic',
]

const REFUSED: readonly (readonly [string, readonly Change[], RegExp])[] = [
  [
    'a 32-bit system',
    [stub('uname', '-m', 'aarch64'), stub('getconf', 'LONG_BIT', '32')],
    /32-bit system[^]*Raspberry Pi OS \(64-bit\)/,
  ],
  ['glibc 2.27', [stub('getconf', 'GNU_LIBC_VERSION', 'glibc 2.27')], /glibc 2\.27[^]*by hand/],
  ['systemd 237', [stub('systemctl', '--version', 'systemd 237')], /systemd 237[^]*239/],
  ['no /dev/kmsg', [NO_KMSG], /can't read \/dev\/kmsg[^]*incus config device add board kmsg/],
  ['a read-only /proc/sys', [readOnlyPanic(0)], /read-only \/proc\/sys[^]*printf '%s\\n' .*kernel\.panic=10/],
]

describe.skipIf(skipOrFail())("systems that can't run Drover or k3s", () => {
  const work = mkdtempSync(join(tmpdir(), 'drover-unsupported-'))
  let lab: Lab
  let k3s: K3sBinary
  let laptop: Laptop

  const up = (rest: string) => laptop.sh(`drover up ${rest} ${laptop.k3sOptions}`)
  const during = async (changes: readonly Change[], host = 'board'): Promise<void> => {
    for (const [change, undo] of changes) {
      await lab.host(host).must(change)
      onTestFinished(async () => {
        await lab.host(host).must(undo)
      })
    }
  }
  const expectBare = async (...hosts: readonly string[]): Promise<void> => {
    const list =
      'ls -A /opt; ls -d /var/lib/drover* /etc/drover /etc/systemd/system/drover* 2>/dev/null || true'
    for (const host of hosts) expect(await lab.host(host).must(list)).toBe('')
  }
  /** Without a terminal or --yes, `drover up` stops at its question, after all checks. */
  const NOT_APPROVED = { code: 3, stderr: expect.stringContaining('not approved') as string }
  const runJoinCommand = async () => {
    const { line } = JSON.parse(await laptop.must('drover join-command -o json')) as { line: string }
    return lab.host('board').sh(line)
  }
  const waitUntilHealthy = (): Promise<true> =>
    until(
      'a healthy cluster',
      async () => /is healthy/.test((await laptop.sh('drover status')).stdout) || null,
      {
        limitMs: 300_000,
        saw: async () => (await laptop.sh('drover status')).stdout,
      },
    )

  beforeAll(async () => {
    k3s = await prepareK3sBinary(work)
    const hosts = ['one', 'board'].map((name) => ({ name, node: !k3s.isReal, k3sReal: k3s.isReal }))
    lab = await openLab({ name: `unsupported-${String(process.pid)}`, hosts })
    const release = await ensureSharedReleaseBuild(join(work, 'out'))
    laptop = createLaptop(lab, { home: join(work, 'home'), k3s, release })
    for (const host of lab.hosts()) await laptop.trust(host)
  }, 1_200_000)
  afterAll(async () => {
    await lab.close()
    rmSync(work, { recursive: true, force: true })
  })

  test.each([...REFUSED, ['ZFS 2.1', zfs('2.1.11-1'), /on ZFS 2\.1\.11-1[^]*snapshotter: native/] as const])(
    'drover up refuses %s, and installs nothing on any host',
    async (_, changes, message) => {
      await during(changes)
      const { code, stderr } = await up(`${ONE} ${BOARD} --yes`)
      expect(stderr).toMatch(message)
      expect(code).toBe(1)
      await expectBare('one', 'board')
    },
  )

  test('drover up accepts ZFS 2.2, and a read-only /proc/sys that has the right value', async () => {
    await during([...zfs('2.2.0-1'), readOnlyPanic(10)])
    expect(await up(`${ONE} ${BOARD}`)).toMatchObject(NOT_APPROVED)
  })

  test('drover up accepts ZFS 2.1 on a host for which the spec has another snapshotter', async () => {
    await during(zfs('2.1.11-1'))
    writeFileSync(
      `${laptop.home}/native.yaml`,
      `cluster: home\nk3s: { version: ${k3s.version} }\nservers: { names: [one] }\nagents: { names: [board] }\nnodes: { board: { options: { snapshotter: native } } }\n`,
    )
    expect(await up(`${ONE} ${BOARD} --file native.yaml`)).toMatchObject(NOT_APPROVED)
  })

  test("drover up accepts a coordinator's own host without /dev/kmsg, on ZFS 2.1", async () => {
    await during([NO_KMSG, ...zfs('2.1.11-1')])
    expect(await up(`${ONE} --coordinator ${BOARD}`)).toMatchObject(NOT_APPROVED)
  })

  test('drover up creates a cluster in a container that is set up properly', async () => {
    expect(await up(`${ONE} --yes`)).toMatchObject({ code: 0 })
  })

  test.each(REFUSED)('the join command refuses %s, and installs nothing', async (_, changes, message) => {
    await during(changes)
    const { code, stderr } = await runJoinCommand()
    expect(stderr).toMatch(message)
    expect(code).toBe(1)
    await expectBare('board')
  })

  test('the join command warns of ZFS 2.1, and the plan refuses an enrolled host that has lost /dev/kmsg', async () => {
    await during(zfs('2.1.11-1'))
    expect(await runJoinCommand()).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('on ZFS 2.1.11-1') as string,
    })
    await during([NO_KMSG, readOnlyPanic(0)])
    await until('the plan to refuse the host', async () => {
      await laptop.sh('drover check host board')
      const { stdout, stderr } = await laptop.sh('drover plan -f native.yaml')
      return /can't read \/dev\/kmsg[^]*read-only \/proc\/sys/.test(stdout + stderr) || null
    })
    await lab.host('board').must('sh /opt/drover/current/install.sh --uninstall')
    await laptop.must('drover remove host board --yes')
  })

  test('a Node that was joined by hand leaves the cluster healthy, and an apply leaves it alone', async () => {
    const one = lab.host('one')
    const board = lab.host('board')
    const token = (await one.must('cat /var/lib/rancher/k3s/server/agent-token')).trim()
    await installUpstreamK3s(board, k3s, {
      role: 'agent',
      env: { K3S_URL: 'https://10.0.0.11:6443', K3S_TOKEN: token },
    })
    const isReady = async () => /^board +Ready /m.test(await laptop.must('kubectl get nodes')) || null
    await until('the Node to be Ready', isReady, { limitMs: 300_000 })
    await waitUntilHealthy()
    const before = await unitInvocationOf(board, 'k3s-agent')
    await laptop.must(
      "echo 'serverOptions: { kubelet-arg: [max-pods=50] }' >>home.yaml; drover apply -f home.yaml --yes",
    )
    await waitUntilHealthy()
    await until('the Node to be Ready', isReady, { limitMs: 300_000 })
    expect(await unitInvocationOf(board, 'k3s-agent')).toBe(before)
  })
})
