import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { type K3sBinary, prepareK3sBinary } from './drover/k3s-binary.ts'
import { createLaptop, type Laptop } from './drover/laptop.ts'
import { ensureSharedReleaseBuild } from './drover/release.ts'
import { installUpstreamK3s, unitInvocationOf } from './drover/upstream-install.ts'
import type { Host } from './host.ts'
import { type Lab, openLab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'

const NAMES = ['one', 'two', 'three', 'four', 'five']
const THREE = 'root@10.0.0.11 root@10.0.0.12 root@10.0.0.13'
const PASSWORD = `it's a "$(secret)" \\n`
const CTRL_C = '\u0003'

/** Lists what Drover has on a host, once no script of `drover up` runs there. */
const installedOn = async (host: Host): Promise<string> =>
  (
    await host.must(`flock /run/systemd/system ls -A /opt
ls -d /var/lib/drover* /etc/systemd/system/drover* 2>/dev/null || true`)
  ).trim()

describe.skipIf(skipOrFail())('drover up and drover add host', () => {
  const work = mkdtempSync(join(tmpdir(), 'drover-up-'))
  let lab: Lab
  let k3s: K3sBinary
  let release: string
  let laptop: Laptop

  const up = (hosts: string): string => `drover up ${hosts} ${laptop.k3sOptions}`
  /** Two is reached by an alias, as a user whose sudo asks for a password. */
  const upThree = (): string => up('root@10.0.0.11 second root@10.0.0.13 --servers 1 --label site=cellar')
  const expectBare = async (): Promise<void> => {
    expect(await Promise.all(lab.hosts().map(installedOn))).toEqual(NAMES.map(() => ''))
    expect(existsSync(`${laptop.home}/.config/drover`)).toBe(false)
  }
  const refusal = async (line: string, code = 1): Promise<string> => {
    const result = await laptop.sh(line)
    expect(result).toEqual({ ...result, code })
    return result.stderr
  }
  const during = async (host: string, change: string, undo: string): Promise<void> => {
    await lab.host(host).must(change)
    onTestFinished(async () => {
      await lab.host(host).must(undo)
    })
  }
  const pretendMachine = (host: string, machine: string): Promise<void> =>
    during(
      host,
      `printf '#!/bin/sh\\n[ "$1" = -m ] && echo ${machine} || /usr/bin/uname "$@"\\n' >/usr/local/bin/uname; chmod +x /usr/local/bin/uname`,
      'rm /usr/local/bin/uname',
    )
  const interruptAt = async (stage: RegExp): Promise<string> => {
    const terminal = laptop.onTerminal(`exec ${upThree()} -y`)
    await terminal.answer(/password for second: /, `${PASSWORD}\n`)
    await terminal.answer(stage, CTRL_C)
    const { code, screen } = await terminal.ended
    expect(screen).toMatch(/drover: interrupted\. .*\nTo continue: drover up root@10\.0\.0\.11 second /)
    expect(code).toBe(130)
    return screen
  }

  beforeAll(async () => {
    k3s = await prepareK3sBinary(work)
    process.stdout.write(`up: on ${k3s.description}\n`)
    const hosts = NAMES.map((name) => ({ name, node: !k3s.isReal, k3sReal: k3s.isReal, installed: ['sudo'] }))
    lab = await openLab({ name: `up-${String(process.pid)}`, hosts })
    release = await ensureSharedReleaseBuild(join(work, 'out'))
    laptop = createLaptop(lab, { home: join(work, 'home'), k3s, release })
    for (const host of lab.hosts()) {
      await host.must('useradd -m -G sudo ada; useradd -m bob; chpasswd', {
        stdin: `ada:${PASSWORD}\nbob:bob\n`,
      })
      for (const user of ['root', 'ada', 'bob']) await laptop.trust(host, user)
    }
    laptop.configureSsh('Host second\n  HostName 10.0.0.12\n  User ada')
  })
  afterAll(async () => {
    await lab.close()
    rmSync(work, { recursive: true, force: true })
  })

  test('an unreachable host among three is named, and no host is changed', async () => {
    const text = await refusal(`${up('root@10.0.0.11 root@10.0.0.99 root@10.0.0.13')} -y`)
    expect(text).toMatch(/root@10\.0\.0\.99 is unreachable: .*\n.*: ssh root@10\.0\.0\.99 true\nNo host was/)
    await expectBare()
  })

  test('a changed host key and an unknown one are refused, and known_hosts stays as it is', async () => {
    const file = `${laptop.home}/.ssh/known_hosts`
    const before = readFileSync(file, 'utf8')
    const swapped = before.replaceAll(/^10\.0\.0\.12 .*\n/gm, '').replaceAll('10.0.0.13 ', '10.0.0.12 ')
    writeFileSync(file, swapped)
    onTestFinished(() => writeFileSync(file, before))
    const text = await refusal(`${up(THREE)} -y`)
    expect(text).toMatch(
      /root@10\.0\.0\.12: the host key .* has changed.*\n.*ssh-keygen -f \S+ -R 10\.0\.0\.12/,
    )
    expect(text).toContain("root@10.0.0.13: ssh doesn't trust its host key yet")
    expect(readFileSync(file, 'utf8')).toBe(swapped)
    await expectBare()
  })

  test("ssh's questions about new hosts come one after the other", async () => {
    writeFileSync(`${work}/ssh_config`, `UserKnownHostsFile ${work}/new_hosts\n`)
    const terminal = laptop.onTerminal(up(`root@10.0.0.11 root@10.0.0.12 -F ${work}/ssh_config -i .ssh/id`))
    await terminal.answer(/host '10\.0\.0\.11[^]*continue connecting/, '')
    expect(terminal.screen()).not.toContain('10.0.0.12')
    await terminal.answer(/continue connecting/, 'yes\n')
    await terminal.answer(/host '10\.0\.0\.12[^]*continue connecting/, 'yes\n')
    await terminal.answer(/Go ahead/, 'n\n')
    expect(await terminal.ended).toMatchObject({ code: 3 })
    await expectBare()
  })

  test('a host without sudo, and one whose sudo needs a password without a terminal, are both named', async () => {
    await during('three', 'mv /usr/bin/sudo /root', 'mv /root/sudo /usr/bin')
    const text = await refusal(`${up('root@10.0.0.11 second ada@10.0.0.13')} -y`)
    expect(text).toContain('second: sudo needs a password')
    expect(text).toMatch(/ada@10\.0\.0\.13: Drover needs root, but sudo isn't installed\n.*root@10\.0\.0\.13/)
    await expectBare()
  })

  test('a wrong sudo password is asked for again, and a user who may not use sudo is named', async () => {
    const terminal = laptop.onTerminal(`${up('second ada@10.0.0.13 bob@10.0.0.14')} -y`)
    await terminal.answer(/password for second: /, 'wrong\n')
    await terminal.answer(/rejected that password.*second: /, `${PASSWORD}\n`)
    await terminal.answer(/password for bob@10\.0\.0\.14: /, 'bob\n')
    const { screen } = await terminal.ended
    expect(screen).toMatch(/drover: bob@10\.0\.0\.14: Drover needs root, but sudo refuses: .*sudoers/)
    expect(screen).not.toMatch(/secret|password for ada/)
    await expectBare()
  })

  test('an unsupported processor is refused', async () => {
    await pretendMachine('three', 'armv7l')
    expect(await refusal(`${up(THREE)} -y`)).toContain(
      "root@10.0.0.13 isn't supported: its processor is armv7l",
    )
    await expectBare()
  })

  test('a host of another architecture needs its own k3s binary and Drover agent', async () => {
    await pretendMachine('three', 'aarch64')
    expect(await refusal(`${up(THREE)} -y`, 2)).toContain('no --k3s-binary is for arm64')
    expect(await refusal(`drover up ${THREE} -y`)).toContain('this build of Drover has no agent for it')
    await expectBare()
  })

  test('a first host whose glibc is too old for the coordinator is named before anything is installed', async () => {
    await during(
      'one',
      `printf '#!/bin/sh\\necho glibc 2.31\\n' >/usr/local/bin/getconf; chmod +x /usr/local/bin/getconf`,
      'rm /usr/local/bin/getconf',
    )
    expect(await refusal(`${up(THREE)} -y`)).toMatch(/10\.0\.0\.11 has glibc 2\.31[^]*--coordinator HOST/)
    await expectBare()
  })

  test('the same machine under two names is refused', async () => {
    laptop.configureSsh('Host first\n  HostName 10.0.0.11\n  User root')
    expect(await refusal(`${up(`${THREE} first`)} -y`, 2)).toContain(
      'root@10.0.0.11 and first are the same machine',
    )
    await expectBare()
  })

  test('a host whose connections to the first one are rejected is named before anything is installed', async () => {
    const rule = 'chain out { type filter hook output priority 0; tcp dport 8443 reject with tcp reset; }'
    await during('three', `nft 'table inet cut { ${rule}; }'`, 'nft delete table inet cut')
    const text = await refusal(`${up(THREE)} -y`)
    expect(text).toContain("root@10.0.0.13 can't reach root@10.0.0.11 at https://10.0.0.11:8443")
    expect(text).not.toContain("root@10.0.0.12 can't")
    await expectBare()
  })

  test('a broken kubeconfig, a broken spec and a missing answer each stop the command before it changes a host', async () => {
    await laptop.must("echo '{ broken' | tee broken.kubeconfig > broken.yaml")
    expect(await refusal(`KUBECONFIG=broken.kubeconfig ${up(THREE)} -y`)).toContain('broken.kubeconfig')
    expect(await refusal(`${up(THREE)} -f broken.yaml -y`, 2)).toContain("broken.yaml isn't a valid spec")
    expect(await refusal(up(THREE), 3)).toMatch(/drover up .* --yes\n$/)
    expect(await laptop.must('cat broken.kubeconfig')).toBe('{ broken\n')
    await expectBare()
  })

  test('a coordinator whose installation fails is removed again', async () => {
    const script =
      '#!/bin/sh\\n[ "$1" != start ] || { echo no start today >&2; exit 1; }\\nexec /usr/bin/systemctl "$@"\\n'
    await during(
      'one',
      `printf '${script}' >/usr/local/bin/systemctl; chmod +x /usr/local/bin/systemctl`,
      'rm /usr/local/bin/systemctl',
    )
    const text = await refusal(`${up(THREE)} -y`)
    expect(text).toMatch(/root@10\.0\.0\.11: the coordinator couldn't be installed:[^]*no start today/)
    expect(text).not.toContain('drvp1_')
    await expectBare()
  })

  test('Ctrl-C at the sudo prompt and at the question changes nothing', async () => {
    const atPassword = laptop.onTerminal(`exec ${upThree()}`)
    await atPassword.answer(/password for second: /, CTRL_C)
    expect((await atPassword.ended).screen).toContain('interrupted. Nothing was changed.')
    const atQuestion = laptop.onTerminal(`exec ${up(THREE)}`)
    await atQuestion.answer(/Go ahead/, CTRL_C)
    expect((await atQuestion.ended).screen).toContain('No host was changed.')
    await expectBare()
  })

  test('Ctrl-C while the coordinator is installed leaves all of it or nothing', async () => {
    await interruptAt(/Installing the coordinator/)
    expect(await installedOn(lab.host('one'))).toMatch(
      /^(?:drover-coordinator\n\S+drover-coordinator\.service\n\/var\/lib\/drover-coordinator)?$/,
    )
  })

  test('after Ctrl-C while the Drover agents are installed, each host has a running one or none', async () => {
    expect(await interruptAt(/Installing the Drover agent: |is enrolled/)).toContain(
      'This is your recovery key',
    )
    for (const host of ['two', 'three'].map((name) => lab.host(name))) {
      const hasAgent = (await installedOn(host)) !== ''
      const { code } = await host.sh(
        'systemctl is-active drover-agent && test -s /var/lib/drover/enrolment.json',
      )
      expect(code === 0).toBe(hasAgent)
    }
  })

  test('after Ctrl-C during the run, the same command finishes it, and kubectl works', async () => {
    expect(await interruptAt(/Approved\. Run/)).not.toContain('recovery key')
    const terminal = laptop.onTerminal(upThree())
    await terminal.answer(/password for second: /, `${PASSWORD}\n`)
    const { code, screen } = await terminal.ended
    expect(screen).toContain('home is up: 3/3 nodes Ready, 1 server')
    expect(code).toBe(0)
    expect((await laptop.must('kubectl get nodes')).match(/ Ready /g)).toHaveLength(3)
    expect(JSON.parse(await laptop.must('drover get runs -o json'))).toHaveLength(1)
  })

  test('no token or password was an argument of ssh or sudo', async () => {
    const logs = [await laptop.must('cat ssh-arguments'), await lab.host('two').must('journalctl -t sudo')]
    for (const log of logs) {
      expect(log).toContain('read -r')
      expect(log).not.toMatch(/drv[jp]1_|secret/)
    }
  })

  test('a Drover agent whose installation fails is removed again', async () => {
    const script =
      '#!/bin/sh\\ncase $1 in *start|enable) echo no start today >&2; exit 1; esac\\nexec /usr/bin/systemctl "$@"\\n'
    await during(
      'four',
      `printf '${script}' >/usr/local/bin/systemctl; chmod +x /usr/local/bin/systemctl`,
      'rm /usr/local/bin/systemctl',
    )
    expect(await refusal('drover add host root@10.0.0.14 -y')).toMatch(
      /root@10\.0\.0\.14: the Drover agent couldn't be installed:[^]*no start today/,
    )
    expect(await installedOn(lab.host('four'))).toBe('')
  })

  test('a fourth host with a hostile hostname joins as an agent, and the comments in the spec stay', async () => {
    const four = lab.host('four')
    await four.exec([
      'sh',
      '-c',
      'printf %s "$1" > /proc/sys/kernel/hostname',
      'sh',
      '-$(touch pwned)\u001b[2J',
    ])
    await laptop.must("echo '# mine' >> home.yaml")
    const { stdout, stderr, code } = await laptop.sh('drover up root@10.0.0.11 root@10.0.0.14 -y -o json')
    expect({ code, stderr }).toEqual({ code: 0, stderr })
    expect(stderr).not.toContain('\u001b')
    expect(JSON.parse(stdout)).toMatchObject({
      cluster: 'home',
      hosts: [
        { name: 'one', role: 'server', isNew: false, labels: { site: 'cellar' } },
        { name: 'touch-pwned---2j', role: 'agent', isNew: true },
      ],
    })
    expect(await laptop.must('cat home.yaml')).toMatch(
      /names: \[two, three, touch-pwned---2j\]\n[^]*\n# mine\n$/,
    )
    expect((await four.sh('ls /pwned /root/pwned 2>/dev/null')).stdout).toBe('')
    expect(existsSync(`${laptop.home}/pwned`)).toBe(false)
  })

  test('an edited spec is shown as a plan before the question, and a no changes nothing', async () => {
    await laptop.must("cp home.yaml edited.yaml; echo 'snapshots: false' >> edited.yaml")
    const terminal = laptop.onTerminal('drover up root@10.0.0.11 -f edited.yaml')
    await terminal.answer(/Plan for cluster home[^]*snapshots[^]*Approve this plan/, 'n\n')
    expect(await terminal.ended).toMatchObject({ code: 3 })
    expect(await refusal('drover up root@10.0.0.11 --k3s-version 1.35', 2)).toContain('unlike --k3s-version')
  })

  test('a running k3s is offered for adoption, which add host and --adopt do without a restart', async () => {
    const five = lab.host('five')
    await installUpstreamK3s(five, k3s, { role: 'server' })
    const before = await unitInvocationOf(five, 'k3s')
    const text = await refusal('drover up root@10.0.0.15 --name old -y', 3)
    expect(text).toContain('k3s is already running on root@10.0.0.15')
    expect(await installedOn(five)).toBe('')
    expect(await laptop.must('drover add host root@10.0.0.15')).toContain('drover adopt NAME --from five')
    const offered = /^ +(drover up .*)$/m.exec(text)?.[1] ?? ''
    expect(await laptop.must(`KUBECONFIG=old.kubeconfig ${offered}`)).toContain('old is up: 1/1 nodes Ready')
    expect(await unitInvocationOf(five, 'k3s')).toBe(before)
  })

  test('a second laptop that only reaches ssh logs in, and works through the tunnel that it is told to open', async () => {
    const other = createLaptop(lab, { home: join(work, 'other'), k3s, release })
    await other.trust(lab.host('one'))
    await other.block('ip daddr 10.0.0.0/24 tcp dport { 6443, 8443 }')
    const text = await other.must('drover up root@10.0.0.11')
    expect(text).not.toContain('recovery key')
    expect(await other.must('cat home.yaml')).toContain('# mine')
    const tunnel = /^ +(ssh -N .*)$/m.exec(text)?.[1] ?? ''
    const used =
      await other.must(`${tunnel} -f -M -S tunnel >/dev/null 2>&1; kubectl get nodes; drover get hosts
ssh -S tunnel -O exit root@10.0.0.11`)
    expect(used).toMatch(/^one +Ready[^]*^one +active/m)
    await other.block()
    expect(await other.must('drover up root@10.0.0.11')).not.toContain('ssh -N')
    expect(await other.must('kubectl get nodes; drover get hosts')).toMatch(/^one +Ready[^]*^one +active/m)
  })
})
