import { createFileReader, type JournalRecord } from '@drover/agent'
import { RequestIdSchema, type StepParams } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { readRebootPending } from '../../../packages/agent/src/facts/readers/os-updates.ts'
import { createUnitLauncher } from '../../../packages/agent/src/runner/launcher.ts'
import { LAB_NODE_BINARY } from '../../kit/k3s-double/build.ts'
import type { Host } from '../host.ts'
import { type Lab, openLab } from '../lab.ts'
import { skipOrFail } from '../skip-or-fail.ts'
import { until } from '../until.ts'
import {
  bundleStepRunner,
  createClusterCredentials,
  prepareStepTestHost,
  readOrderProgress,
  readOrderRecords,
  type StepTestHost,
  writeSignedOrder,
} from './order-host.ts'
import {
  publishDebs,
  publishRpms,
  type TestDeb,
  useLocalAptSuites,
  useLocalDnfRepository,
} from './package-repositories.ts'

type Wanted = Omit<StepParams<'packages.upgrade'>, 'request'>

const isSkipped = skipOrFail()
const state = {} as { lab: Lab; apt: StepTestHost; dnf: StepTestHost }
const SLOW = { limitMs: 240_000 }

/** Starts the step with the Drover agent's own launcher, so that it runs in its real sandbox. */
const launch = async (on: StepTestHost, order: string): Promise<string> => {
  const change = async (tool: string, args: readonly string[]) => ({
    ...(await on.host.exec([tool, ...args.map((arg) => (arg === process.execPath ? LAB_NODE_BINARY : arg))])),
    timedOut: false,
  })
  const launcher = createUnitLauncher(
    { tools: { change, read: change }, units: {} as never },
    '/opt/drover/steps.cjs',
  )
  await launcher.start({ order, attempt: 1 } as never, 600_000)
  return order
}

const start = async (on: StepTestHost, wanted: Wanted): Promise<string> => {
  const request = RequestIdSchema.parse(`req-${String.fromCodePoint(97 + on.count.orders).repeat(16)}`)
  return launch(on, await writeSignedOrder(on, 'packages.upgrade', { params: { ...wanted, request } }))
}

const resultOf = (on: StepTestHost, order: string): Promise<JournalRecord> =>
  until(
    'the step to end',
    async () =>
      (await readOrderRecords(on, order)).find(({ type }) => type === 'DONE' || type === 'FAILED') ?? null,
    SLOW,
  )

const upgrade = async (on: StepTestHost, wanted: Wanted): Promise<JournalRecord> =>
  resultOf(on, await start(on, wanted))

const awaitProgress = (on: StepTestHost, order: string, text: string): Promise<unknown> =>
  until(text, async () => JSON.stringify(await readOrderProgress(on, order)).includes(text) || null, SLOW)

const rebootPendingOf = (host: Host) =>
  readRebootPending({ files: createFileReader(`/proc/${String(host.leader())}/root`) } as never)

beforeAll(async () => {
  if (isSkipped) return
  state.lab = await openLab({
    name: `os-updates-${String(process.pid)}`,
    hosts: [
      { name: 'apt', node: true, installed: ['needrestart'] },
      { name: 'dnf', node: true, installed: ['dnf', 'rpm', 'createrepo-c'], without: ['/usr/bin/apt-get'] },
    ],
  })
  const site = createClusterCredentials()
  const runner = await bundleStepRunner()
  state.apt = await prepareStepTestHost(state.lab.host('apt'), site, runner)
  state.dnf = await prepareStepTestHost(state.lab.host('dnf'), site, runner)
}, 900_000)

afterAll(async () => {
  if (!isSkipped) await state.lab.close()
})

const ASKS = `. /usr/share/debconf/confmodule
db_fset asks/sure seen false; db_input critical asks/sure || true; db_go`
const LIMITS = `echo "$(umask) $(grep -E 'CapBnd|Seccomp_filters' /proc/self/status | xargs)"`

const debsOf = (version: number): readonly TestDeb[] => [
  {
    name: 'asks',
    version,
    postinst: ASKS,
    build: `mkdir etc; echo ${String(version)} >etc/asks.conf; echo /etc/asks.conf >DEBIAN/conffiles
      printf 'Template: asks/sure\\nType: boolean\\nDescription: Sure?\\n' >DEBIAN/templates`,
  },
  { name: 'reads', version, postinst: `read -r answer || true; ${LIMITS} >/root/limits` },
  { name: 'held', version },
  { name: 'drover', version },
  { name: 'daemon', version, build: `mkdir -p usr/sbin; cp /usr/bin/sleep usr/sbin/daemon` },
  { name: 'forks', version, postinst: version === 1 ? '' : 'setsid sleep 9999 >/dev/null 2>&1 &' },
  {
    name: 'fixed',
    version,
    suite: 'lab-security',
    ...(version === 1
      ? {}
      : { depends: 'added', postinst: 'touch /run/reboot-required; echo fixed >>/run/reboot-required.pkgs' }),
  },
]

describe.skipIf(isSkipped)('packages.upgrade with real apt', { timeout: 300_000 }, () => {
  let on: StepTestHost
  let host: Host
  const versionOf = (name: string): Promise<string> =>
    host.must(`dpkg-query --show --showformat '\${Version} \${db:Status-Status}' ${name}`)
  const k3sPid = (): Promise<string> => host.must('systemctl show -p MainPID --value k3s')
  /** Holds dpkg's lock with an apt-get that waits for an answer. Returns its process ID. */
  const holdLock = async (): Promise<string> => {
    await host.must(`systemd-run --quiet --unit=holder sh -c 'sleep 9999 | apt-get remove asks'`)
    return until(
      'the lock',
      async () => /held by process (\d+)/.exec((await host.sh('apt-get check')).stderr)?.[1] ?? null,
    )
  }

  beforeAll(async () => {
    ;[on, { host }] = [state.apt, state.apt]
    await useLocalAptSuites(host, ['lab', 'lab-security'])
    await publishDebs(host, debsOf(1))
    await host.writeFile('/etc/needrestart/conf.d/auto.conf', "$nrconf{restart} = 'a';\n")
    await host.writeFile('/etc/systemd/system/k3s.service', '[Service]\nExecStart=/usr/sbin/daemon 9999\n')
    await host.must(`apt-get update
      DEBIAN_FRONTEND=noninteractive apt-get install -y ${debsOf(1)
        .map(({ name }) => name)
        .join(' ')} </dev/null
      apt-mark hold held; apt-mark auto daemon; echo mine >/etc/asks.conf; systemctl start k3s`)
    await publishDebs(host, [...debsOf(2), { name: 'added', version: 1 }])
  }, 300_000)

  it('security installs only security updates and their new dependencies, and a reboot is then pending', async () => {
    expect(await rebootPendingOf(host)).toBeUndefined()
    expect(await upgrade(on, { install: 'security' })).toMatchObject({
      type: 'DONE',
      result: { count: 2, packages: ['added', 'fixed'] },
    })
    expect(await rebootPendingOf(host)).toEqual({ reasons: ['fixed was updated'] })
  })

  it('a lock that is still held when the window closes fails the step, which names the holder', async () => {
    const pid = await holdLock()
    expect(await upgrade(on, { install: 'all', closesAt: 1_000 })).toMatchObject({
      code: 'packages.locked',
      message: `process ${pid} (apt-get) still holds the package manager's lock`,
    })
  })

  it('once the lock is free, all updates install without questions, and keep config, holds and k3s', async () => {
    const pid = await k3sPid()
    const order = await start(on, { install: 'all' })
    await awaitProgress(on, order, '(apt-get), which holds')
    await host.must('systemctl stop holder')
    expect(await resultOf(on, order)).toMatchObject({
      type: 'DONE',
      result: { packages: ['asks', 'daemon', 'forks', 'reads'] },
    })
    expect(await host.must('cat /etc/asks.conf; apt-mark showhold; apt-mark showauto daemon')).toBe(
      'mine\nheld\ndaemon\n',
    )
    expect(await host.must('pgrep -cfx "sleep 9999"')).toBe('1\n')
    expect(await k3sPid()).toBe(pid)
    // Without Drover's settings, needrestart does restart it.
    await host.must(
      'DEBIAN_FRONTEND=noninteractive apt-get reinstall -y held=1 --allow-change-held-packages; apt-mark hold held',
    )
    expect(await k3sPid()).not.toBe(pid)
  })

  it("maintainer scripts run with neither the step's sandbox nor its umask", async () => {
    await host.writeFile('/root/limits.sh', `${LIMITS}\n`)
    expect(await host.readFile('/root/limits')).toBe(
      await host.must('systemd-run --quiet --wait --pipe sh /root/limits.sh'),
    )
  })

  const SLOW_POSTINST = 'echo waiting for go; echo x >>/root/runs; until [ -e /root/go ]; do sleep 0.2; done'

  it('dpkg goes on when the step is killed, and the resumed step waits for it', async () => {
    await publishDebs(host, [{ name: 'reads', version: 3, postinst: SLOW_POSTINST }])
    const order = await start(on, { install: 'all' })
    await awaitProgress(on, order, 'waiting for go')
    await host.must(`systemctl stop drover-step-${order}-1`)
    await launch(on, order)
    await host.must('touch /root/go')
    expect(await resultOf(on, order)).toMatchObject({ type: 'DONE', result: { packages: ['reads'] } })
    expect(await host.readFile('/root/runs')).toBe('x\n')
  })

  it('after a power cut inside dpkg, the resumed step finishes the installation and keeps the config', async () => {
    await host.must('rm /root/go')
    const asks = debsOf(4).filter(({ name }) => name === 'asks')
    await publishDebs(host, [
      { name: 'reads', version: 4, postinst: SLOW_POSTINST },
      ...asks.map((deb) => ({ ...deb, depends: 'reads (>= 4)' })),
    ])
    const order = await start(on, { install: 'all' })
    await awaitProgress(on, order, 'waiting for go')
    await host.powerCut()
    await host.boot()
    expect(await versionOf('asks')).toBe('4 unpacked')
    await host.must('touch /root/go')
    expect(await resultOf(on, await launch(on, order))).toMatchObject({
      type: 'DONE',
      result: { packages: ['asks', 'reads'] },
    })
    expect([await versionOf('asks'), await host.readFile('/etc/asks.conf')]).toEqual([
      '4 installed',
      'mine\n',
    ])
  })

  it('a package that fails is named, fails again on a retry, and is repaired by its next version', async () => {
    await publishDebs(host, [{ name: 'reads', version: 5, postinst: 'exit 1' }])
    const failure = {
      code: 'packages.upgrade',
      message: expect.stringMatching(/error processing package reads .*exit status 1/) as string,
    }
    expect(await upgrade(on, { install: 'all' })).toMatchObject(failure)
    expect(await upgrade(on, { install: 'all' })).toMatchObject(failure)
    await publishDebs(host, [{ name: 'reads', version: 6 }])
    expect(await upgrade(on, { install: 'all' })).toMatchObject({ result: { packages: ['reads'] } })
    expect(await host.must('systemctl list-units --all --no-legend "drover-packages*"')).toBe('')
  })

  it.each([
    ['a source is missing', ['lab', 'gone'], /reading the package sources failed: E: .*gone/],
    ['there is no security suite', ['lab'], /none of apt's sources is a security suite/],
  ])('the step fails instead of reporting no updates if %s', async (_why, suites, message) => {
    await useLocalAptSuites(host, suites)
    expect(await upgrade(on, { install: 'security' })).toMatchObject({
      code: 'packages.sources',
      message: expect.stringMatching(message) as string,
    })
  })

  it('a newer kernel in /boot makes a reboot pending, without /run/reboot-required', async () => {
    await host.must('mkdir -p /boot; touch /boot/vmlinuz-99.1.0-2-amd64')
    expect((await rebootPendingOf(host))?.reasons).toEqual([
      expect.stringMatching(/^kernel 99\.1\.0-2-amd64 is installed/),
    ])
  })
})

describe.skipIf(isSkipped)("packages.upgrade with Debian's dnf", { timeout: 300_000 }, () => {
  const names = ['plain', 'linux-firmware', 'excluded', 'drover']

  it('the step installs security updates, then waits for a lock and installs the rest, keeping config and excludes', async () => {
    const on = state.dnf
    const { host } = state.dnf
    await useLocalDnfRepository(host)
    await publishRpms(host, '1', { names })
    await host.must(`dnf -y install ${names.join(' ')}
      echo mine >/etc/plain.conf; printf '[main]\\nexcludepkgs=excluded\\n' >/etc/dnf/dnf.conf`)
    await publishRpms(host, '2', { names, security: ['linux-firmware'] })
    expect(await upgrade(on, { install: 'security' })).toMatchObject({
      result: { packages: ['linux-firmware'] },
    })
    expect(await rebootPendingOf(host)).toEqual({ reasons: ['linux-firmware was updated'] })
    await host.must(`systemd-run --quiet --unit=holder sleep 9999
      systemctl show -p MainPID --value holder >/var/lib/dnf/rpmdb_lock.pid`)
    const order = await start(on, { install: 'all' })
    await awaitProgress(on, order, '(sleep), which holds')
    await host.must('systemctl stop holder')
    expect(await resultOf(on, order)).toMatchObject({ result: { packages: ['plain'] } })
    expect(await host.readFile('/etc/plain.conf')).toBe('mine\n')
  })

  it('the step fails if the repository is missing', async () => {
    await state.dnf.host.must('rm -r /srv/rpm')
    expect(await upgrade(state.dnf, { install: 'all' })).toMatchObject({
      code: 'packages.sources',
      message: expect.stringContaining("Failed to download metadata for repo 'lab'") as string,
    })
  })
})
