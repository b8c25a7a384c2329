import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { prepareK3sBinary } from './drover/k3s-binary.ts'
import { createLaptop, type Laptop } from './drover/laptop.ts'
import { ensureSharedReleaseBuild } from './drover/release.ts'
import type { Host } from './host.ts'
import { type Lab, openLab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'

const LOGIN = 'root@10.0.0.11'

describe.skipIf(skipOrFail())('installing over a hardened sshd', () => {
  const work = mkdtempSync(join(tmpdir(), 'drover-over-ssh-'))
  let lab: Lab
  let laptop: Laptop
  let one: Host

  const up = (host = LOGIN): string => `drover up ${host} ${laptop.k3sOptions}`
  const configureSshd = (line: string): Promise<string> =>
    one.must(
      `echo ${line} >/etc/ssh/sshd_config.d/test.conf; systemctl reset-failed ssh; systemctl restart ssh`,
    )
  const refusal = async (line: string): Promise<string> => {
    const result = await laptop.sh(line)
    expect(result).toEqual({ ...result, code: 1 })
    return result.stderr
  }

  beforeAll(async () => {
    const k3s = await prepareK3sBinary(work)
    const hosts = [{ name: 'one', node: !k3s.isReal, k3sReal: k3s.isReal }]
    lab = await openLab({ name: `over-ssh-${String(process.pid)}`, hosts })
    one = lab.host('one')
    const release = await ensureSharedReleaseBuild(join(work, 'out'))
    laptop = createLaptop(lab, { home: join(work, 'home'), k3s, release })
    await laptop.trust(one)
    laptop.configureSsh(`Host behind\n  HostName 10.0.0.11\n  Port 2222\n  ProxyJump ${LOGIN}`)
  })
  afterAll(async () => {
    await lab.close()
    rmSync(work, { recursive: true, force: true })
  })

  test.each([
    ['MaxSessions 0', LOGIN, /refuses to open a session\n.*MaxSessions/],
    ['AllowTcpForwarding no', 'behind', /its jump host refuses to forward.*\n.*AllowTcpForwarding/],
    ['ForceCommand echo Please log in as ada', LOGIN, /: Please log in as ada\n/],
  ])('with %s, the error for %s names the cause', async (setting, host, cause) => {
    await configureSshd(setting)
    expect(await refusal(up(host))).toMatch(cause)
  })

  test('with MaxSessions 2, drover up gets to its question, and its connection ends when it is killed', async () => {
    await configureSshd('MaxSessions 2')
    const connections = (): Promise<string> => one.must('ss -Htn state established sport = 22')
    // The terminal stays open, so that no hangup ends ssh.
    const terminal = laptop.onTerminal(`sh -c 'echo $$ >pid; exec ${up()}'; read -r line`)
    await terminal.answer(/Go ahead/, '')
    expect(await connections()).not.toBe('')
    await laptop.must('kill -KILL $(cat pid)')
    await expect.poll(connections).toBe('')
    await terminal.answer(/Go ahead/, '\n')
    await terminal.ended
  })

  test('with MaxSessions 1, a host that really rejects its own connections is still named', async () => {
    await configureSshd('MaxSessions 1')
    const rule = 'chain out { type filter hook output priority 0; tcp dport 8443 reject with tcp reset; }'
    await one.must(`nft 'table inet cut { ${rule}; }'`)
    onTestFinished(async () => {
      await one.must('nft delete table inet cut')
    })
    expect(await refusal(up())).toContain(`${LOGIN} can't reach ${LOGIN}`)
  })

  test('with MaxSessions 1, drover up creates the cluster through a tunnel', async () => {
    await configureSshd('MaxSessions 1')
    await laptop.block('ip daddr 10.0.0.11 tcp dport 8443')
    expect(await laptop.must(`${up()} -y`)).toMatch(/home is up[^]*ssh -N -L 8443/)
  })

  test.each(['up', 'upgrade coordinator', 'coordinator restore'])(
    'with AllowTcpForwarding no, drover %s names that setting',
    async (command) => {
      await configureSshd('AllowTcpForwarding no')
      expect(await refusal(`drover ${command} ${LOGIN} -y`)).toMatch(
        /sshd refuses to forward a connection to 127\.0\.0\.1:8443\n.*AllowTcpForwarding/,
      )
    },
  )
})
