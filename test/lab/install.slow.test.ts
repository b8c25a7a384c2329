import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { readRuntimeFiles } from './runtime.ts'
import type { ExecResult } from './command.ts'
import type { Host } from './host.ts'
import {
  startDownloadServer,
  type InstallerDownloadServer,
  type AgentRelease,
} from './install/download-site.ts'
import { openLab, type Lab } from './lab.ts'
import { skipOrFail } from './skip-or-fail.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const program = readFileSync(join(root, 'test/fixtures/install/agent.cjs'), 'utf8')
const KEY = `drvk1_${'a'.repeat(56)}`
const OTHER_KEY = `drvk1_${'b'.repeat(56)}`
const token = (word: string): string => `drvj1_abcdefghij_${word.padEnd(52, 'a')}_abcd`

// A shell script that replaces Node.js in tests of the installer's own logic, where the sandbox doesn't
// matter.
const stubNode = Buffer.from(
  '#!/bin/sh\ncase $1 in -e) ;; *) echo \'{"state": "enrolled"}\' >/run/drover/agent-state.json; echo {} >/var/lib/drover/enrolment.json; exec sleep 100000 ;; esac\n',
)
const brokenNode = Buffer.from("#!/bin/sh\ncase $1 in -e) ;; *) echo 'cannot go on' >&2; exit 7 ;; esac\n")

describe.skipIf(skipOrFail())('install.sh on systemd hosts', () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-install-'))
  let lab: Lab
  let site: InstallerDownloadServer
  let host: Host
  let bare: Host

  const stub = (version: string, overrides: Partial<AgentRelease> = {}): AgentRelease => ({
    version,
    program: '',
    runtime: { node: stubNode },
    compressions: ['xz', 'gz'],
    ...overrides,
  })

  // Runs the join command as a user would paste it.
  const runJoinCommand = (
    on: Host,
    { arguments: more = '', key = KEY, pin = site.pin, word = 'good' } = {},
  ): Promise<ExecResult> =>
    on.sh(
      `d=$(mktemp) && curl -fsSLk --pinnedpubkey '${pin}' ${site.url}/install.sh -o $d && printf %s ${token(word)} | sh $d --url ${site.url} --key ${key} ${more}`,
    )

  const script = (on: Host, more: string, stdin = ''): Promise<ExecResult> =>
    on.sh(`curl -fsSk ${site.url}/install.sh -o /tmp/install.sh && sh /tmp/install.sh ${more}`, { stdin })

  // Lists every file that an installation touches, with modes and config contents.
  const installedFiles = (on: Host): Promise<string> =>
    on.must(`for f in /opt /etc/drover /etc/systemd/system /var/lib/drover; do [ ! -e $f ] || find $f ! -type d -printf '%p %m %l\\n' -o -name '.*' -print; done | sort
      for f in /etc/drover/agent.json /var/lib/drover/enrolment.json; do [ ! -f $f ] || cat $f; done`)

  const pidOf = (on: Host): Promise<string> => on.must('systemctl show -p MainPID --value drover-agent')

  beforeAll(async () => {
    lab = await openLab({
      name: `install-${String(process.pid)}`,
      hosts: [{ name: 'host' }, { name: 'bare', without: ['/usr/bin/xz'] }],
    })
    site = await startDownloadServer(lab, folder)
    host = lab.host('host')
    bare = lab.host('bare')
  })

  afterAll(async () => {
    await lab.close()
    rmSync(folder, { recursive: true })
  })

  describe('with the bundled Node.js', () => {
    beforeAll(async () => {
      await site.offer({ version: '1.0.0', program, runtime: await readRuntimeFiles(), compressions: ['gz'] })
    })

    test('the join command installs the agent, enrols the host and reports success', async () => {
      const { code, stdout, stderr } = await runJoinCommand(host)
      expect([code, stderr]).toEqual([0, ''])
      expect(stdout).toContain('Installing Drover agent 1.0.0 on host')
      expect(stdout).toMatch(
        /this host's key +aaaa-bbbb-cccc-dddd\n +coordinator's key +1111-2222-3333-4444\nThis host is enrolled/,
      )
      expect(JSON.parse(await host.readFile('/etc/drover/agent.json'))).toEqual({
        urls: [site.url],
        key: KEY,
        pin: site.pin,
      })
      expect(
        await host.must(
          'stat -c %a /etc/drover/agent.json /etc/drover /var/lib/drover; ls /var/lib/drover; systemctl is-enabled drover-agent',
        ),
      ).toBe('644\n755\n755\ncould\nenrolment.json\nenabled\n')
    })

    test("the agent runs sandboxed with low-memory flags and can't write outside its state directory", async () => {
      expect(JSON.parse(await host.readFile('/var/lib/drover/could'))).toEqual({
        etc: false,
        usr: false,
        home: false,
        argv: [
          '--lite-mode',
          '--no-compilation-cache',
          '--single-threaded',
          '--expose-gc',
          '--disable-sigusr1',
          '--use-openssl-ca',
        ],
      })
      const { stdout } = await host.sh('systemd-analyze security drover-agent.service --no-pager | tail -n 1')
      expect(Number(/: ([\d.]+) /.exec(stdout)?.[1])).toBeLessThanOrEqual(3.5)
    })

    test("running install.sh again without a token changes nothing and doesn't restart the agent", async () => {
      const before = [await installedFiles(host), await pidOf(host)]
      const { code, stdout } = await script(host, `--url ${site.url} --key ${KEY}`)
      expect([code, stdout]).toEqual([0, expect.stringContaining('repairing whatever is missing or changed')])
      expect(stdout).toContain('It was already enrolled, so the join command has not been used up')
      expect([await installedFiles(host), await pidOf(host)]).toEqual(before)
    })

    test('running install.sh again cleans up after an interrupted installation', async () => {
      await host.must(
        'mkdir -p /opt/drover/releases/.new.cut && : >/opt/drover/releases/.new.cut/archive; rm /etc/systemd/system/drover-agent.service; systemctl daemon-reload',
      )
      expect((await script(host, `--url ${site.url} --key ${KEY}`)).code).toBe(0)
      expect(await host.must('ls -A /opt/drover/releases | wc -l; systemctl is-active drover-agent')).toBe(
        '1\nactive\n',
      )
    })
  })

  describe('on an enrolled host', () => {
    test('upgrading the agent with install.sh needs no token and keeps the previous release', async () => {
      await site.offer(stub('1.1.0'))
      const { code, stdout } = await script(host, `--url ${site.url} --key ${KEY}`)
      expect([code, stdout]).toEqual([0, expect.stringContaining('from 1.0.0 to 1.1.0')])
      expect(await host.must('cat /opt/drover/current/VERSION; ls /opt/drover/releases | cut -d- -f1')).toBe(
        '1.1.0\n1.0.0\n1.1.0\n',
      )
    })

    test('install.sh saves proxy variables in a root-only file that survives a reinstall', async () => {
      const proxies = `HTTPS_PROXY=http://anna:secret@proxy.example:3128 NO_PROXY=${lab.admin.address}`
      const { stdout } = await host.sh(
        `curl -fsSk ${site.url}/install.sh -o /tmp/install.sh && env ${proxies} sh /tmp/install.sh --url ${site.url} --key ${KEY}`,
      )
      expect(stdout).toContain('proxy       http://proxy.example:3128, kept in /etc/drover/proxy.env\n')
      expect((await script(host, `--url ${site.url} --key ${KEY}`)).code).toBe(0)
      expect(await host.must('stat -c %a /etc/drover/proxy.env; cat /etc/drover/proxy.env')).toBe(
        `600\nHTTPS_PROXY=http://anna:secret@proxy.example:3128\nHTTP_PROXY=\nNO_PROXY=${lab.admin.address}\n`,
      )
      expect(
        await host.sh(`ALL_PROXY=socks5://proxy.example sh /tmp/install.sh --url ${site.url} --key ${KEY}`),
      ).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('HTTPS_PROXY is a proxy for socks5') as string,
      })
    })

    test('install.sh finishes an earlier upgrade that was killed before it restarted the agent', async () => {
      await site.offer(stub('1.1.1'))
      const before = await pidOf(host)
      await host.must(
        'mkdir /tmp/bad; printf \'#!/bin/sh\\nif [ "$1" = daemon-reload ]; then kill -9 $PPID; fi\\nexec /usr/bin/systemctl "$@"\\n\' >/tmp/bad/systemctl; chmod +x /tmp/bad/systemctl',
      )
      expect(
        (
          await host.sh(
            `curl -fsSk ${site.url}/install.sh -o /tmp/install.sh && PATH=/tmp/bad:$PATH sh /tmp/install.sh --url ${site.url} --key ${KEY}`,
          )
        ).code,
      ).not.toBe(0)
      expect(await host.must('rm -r /tmp/bad; cat /opt/drover/current/VERSION')).toBe('1.1.1\n')
      expect(await pidOf(host)).toBe(before)
      expect((await script(host, `--url ${site.url} --key ${KEY}`)).code).toBe(0)
      const after = await pidOf(host)
      expect(after).not.toBe(before)
      expect((await script(host, `--url ${site.url} --key ${KEY}`)).code).toBe(0)
      expect(await pidOf(host)).toBe(after)
      await site.offer(stub('1.1.0'))
      expect((await script(host, `--url ${site.url} --key ${KEY}`)).code).toBe(0)
    })

    test('install.sh rolls back an agent release that crashes, even when `systemctl restart` fails', async () => {
      await site.offer(stub('1.2.0', { runtime: { node: brokenNode } }))
      await host.must(
        'mkdir /tmp/fails; printf \'#!/bin/sh\\n/usr/bin/systemctl "$@" && [ "$1" != restart ]\\n\' >/tmp/fails/systemctl; chmod +x /tmp/fails/systemctl',
      )
      const { code, stderr } = await host.sh(
        `curl -fsSk ${site.url}/install.sh -o /tmp/install.sh && PATH=/tmp/fails:$PATH sh /tmp/install.sh --url ${site.url} --key ${KEY}`,
      )
      expect([code, stderr]).toEqual([
        1,
        expect.stringMatching(/cannot go on[^]*rolled back to the previous version \(1\.1\.0\)/),
      ])
      expect(await host.must('cat /opt/drover/current/VERSION; systemctl is-active drover-agent')).toBe(
        '1.1.0\nactive\n',
      )
    })

    test('install.sh prints the rule for fapolicyd if that runs and Node does not start', async () => {
      await site.offer(stub('1.3.0', { runtime: { node: Buffer.from('#!/bin/sh\nexit 126\n') } }))
      await host.must('systemd-run --quiet --collect --unit=fapolicyd sleep 1000')
      const { code, stderr } = await script(host, `--url ${site.url} --key ${KEY}`)
      await host.must('systemctl stop fapolicyd')
      expect([code, stderr]).toEqual([1, expect.stringContaining('allow perm=any all : dir=/opt/drover/')])
    })

    test("install.sh refuses another coordinator's join command, and needs --yes for --re-enrol", async () => {
      await site.offer(stub('1.1.0'))
      const before = await installedFiles(host)
      expect(await runJoinCommand(host, { key: OTHER_KEY })).toMatchObject({
        code: 3,
        stderr: expect.stringContaining(`belongs to another coordinator (${site.url})`) as string,
      })
      expect(await runJoinCommand(host, { key: OTHER_KEY, arguments: '--re-enrol' })).toMatchObject({
        code: 3,
        stderr: expect.stringContaining('--yes') as string,
      })
      await host.must('echo {} >/var/lib/drover/claim.json')
      expect(await runJoinCommand(host, { key: OTHER_KEY, arguments: '--re-enrol --yes' })).toMatchObject({
        code: 3,
        stderr: expect.stringContaining('manages k3s') as string,
      })
      await host.must('rm /var/lib/drover/claim.json')
      expect(await installedFiles(host)).toBe(before)
    })

    test("install.sh rewrites an agent.json emptied by a power cut, and keeps the host's identity", async () => {
      await host.must(': >/etc/drover/agent.json')
      expect((await script(host, `--url ${site.url} --key ${KEY}`)).code).toBe(0)
      expect(JSON.parse(await host.readFile('/etc/drover/agent.json'))).toMatchObject({ key: KEY })
    })

    test("`install.sh --re-enrol` moves the host's old keys aside and enrols it again", async () => {
      await host.must('mkdir -p /var/lib/drover/keys && echo old >/var/lib/drover/keys/node.key')
      expect((await runJoinCommand(host, { key: OTHER_KEY, arguments: '--re-enrol --yes' })).code).toBe(0)
      expect(
        await host.must('cat /var/lib/drover/keys.before-*/node.key; ls /var/lib/drover/enrolment.json'),
      ).toBe('old\n/var/lib/drover/enrolment.json\n')
      expect(JSON.parse(await host.readFile('/etc/drover/agent.json'))).toMatchObject({ key: OTHER_KEY })
    })

    test('--uninstall is refused while Drover manages k3s, and with --keep-k3s it leaves only user files', async () => {
      await host.must(
        'echo {} >/var/lib/drover/claim.json; mkdir -p /var/lib/drover/import; echo mine >/var/lib/drover/import/k3s; echo {} >/etc/drover/policy.json',
      )
      expect(await script(host, '--uninstall')).toMatchObject({
        code: 3,
        stderr: expect.stringContaining('--keep-k3s') as string,
      })
      await host.must('systemd-run --quiet --unit=drover-step-ord-a-1 sleep 1000')
      expect(await script(host, '--uninstall --keep-k3s')).toMatchObject({
        code: 3,
        stderr: expect.stringContaining('a step is running (drover-step-ord-a-1.service )') as string,
      })
      await host.must('systemctl is-active drover-agent && systemctl stop drover-step-ord-a-1')
      // Uninstall without the coordinator, using the script that was installed with the agent. It waits for
      // a step that takes a while, as the copy of a backup does.
      await host.must('systemd-run --quiet --unit=drover-step-ord-b-1 sleep 10')
      const { code, stdout } = await host.sh('sh /opt/drover/current/install.sh --uninstall --keep-k3s')
      expect([code, stdout]).toEqual([
        0,
        expect.stringMatching(/k3s keeps[^]*yours: \/var\/lib\/drover\/import[^]*yours: \/etc\/drover\n/),
      ])
      expect(
        await host.must(
          'find /opt /etc/drover /var/lib/drover -type f; ls /run/drover* /etc/systemd/system/*drover* 2>/dev/null | grep -v lock || true',
        ),
      ).toBe('/etc/drover/policy.json\n/var/lib/drover/import/k3s\n')
      await host.must('rm -r /etc/drover /var/lib/drover')
      expect(await script(host, '--uninstall')).toMatchObject({
        code: 0,
        stdout: 'There is no Drover agent on this host.\n',
      })
    })
  })

  describe('preflight checks', () => {
    let untouched = ''
    beforeAll(async () => {
      await site.offer(stub('2.0.0'))
      untouched = await installedFiles(bare)
    })

    const LINE = (): string => `--url ${site.url} --key ${KEY}`
    test.each<
      [fault: string, answer: { code: number; said: string }, given: { line: () => string; stdin: string }]
    >([
      ['no token', { code: 2, said: 'no token' }, { line: (): string => LINE(), stdin: '' }],
      [
        'a k3s token',
        { code: 2, said: 'rotate it' },
        { line: (): string => LINE(), stdin: 'K10abc::server:123' },
      ],
      [
        'something else',
        { code: 2, said: 'not a join token' },
        { line: (): string => LINE(), stdin: 'hello' },
      ],
      [
        'a truncated key',
        { code: 2, said: 'incomplete' },
        { line: (): string => LINE().slice(0, -1), stdin: token('good') },
      ],
      [
        'no TLS',
        { code: 2, said: 'https://' },
        { line: (): string => `--url http://10.0.0.2:8443 --key ${KEY}`, stdin: token('good') },
      ],
      [
        'an address with a quote',
        { code: 2, said: 'not the address' },
        { line: (): string => `--url 'https://a"b' --key ${KEY}`, stdin: token('good') },
      ],
      [
        'an unknown argument',
        { code: 2, said: 'unknown argument' },
        { line: (): string => `${LINE()} --force`, stdin: token('good') },
      ],
      [
        'another certificate',
        { code: 1, said: 'does not match the pin' },
        { line: (): string => `${LINE()} --pin sha256//${'A'.repeat(43)}=`, stdin: token('good') },
      ],
    ])(
      'install.sh exits with an error and changes nothing when given %s',
      async (_, { code, said: message }, { line, stdin }) => {
        expect(await script(bare, line(), stdin)).toMatchObject({
          code,
          stderr: expect.stringContaining(message) as string,
        })
        expect(await installedFiles(bare)).toBe(untouched)
      },
    )

    test('install.sh waits for an address where nothing listens, and changes nothing when it is stopped', async () => {
      const { stderr } = await bare.sh(
        `cd /tmp; : >err; echo ${token('good')} | sh install.sh --url https://${lab.admin.address}:1 --key ${KEY} 2>err &
        until grep -q Waiting err; do sleep 0.1; done; kill $! $(cat /proc/$!/task/$!/children) || true; wait; cat err >&2`,
      )
      expect(stderr).toMatch(/Waiting for https:.*curl: \(7\)[^]*nothing was changed/)
      expect(await installedFiles(bare)).toBe(untouched)
    })

    test('install.sh reports all unmet host requirements together', async () => {
      await bare.must(
        'mount -t tmpfs -o size=20m none /opt; mount -o bind /etc/systemd/system /etc/systemd/system; mount -o remount,bind,ro /etc/systemd/system; mv /usr/bin/ip /usr/bin/ip.away; mv /bin/gzip /bin/gzip.away',
      )
      await bare.writeFile('/usr/sbin/systemctl', "#!/bin/sh\necho 'systemd 237'\n", 0o755)
      const { code, stderr } = await script(bare, LINE(), token('good'))
      await bare.must(
        'rm /usr/sbin/systemctl; mv /usr/bin/ip.away /usr/bin/ip; mv /bin/gzip.away /bin/gzip; umount /opt /etc/systemd/system',
      )
      expect(code).toBe(1)
      for (const fault of [
        'systemd 237 is too old',
        'has 20 MB free',
        '/etc/systemd/system cannot be written to',
        'ip is missing (package iproute2)',
        'needs xz or gzip, and neither is installed',
      ])
        expect(stderr).toContain(fault)
      expect(await installedFiles(bare)).toBe(untouched)
    })

    test('install.sh refuses an agent archive with the wrong checksum', async () => {
      site.corruptArchives()
      expect(await script(bare, LINE(), token('good'))).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('wrong SHA-256') as string,
      })
      await site.offer(stub('2.0.0'))
      expect(await installedFiles(bare)).toBe(untouched)
    })

    test('install.sh does nothing when it is truncated or run without root', async () => {
      await bare.must(
        `curl -fsSk ${site.url}/install.sh -o /tmp/whole.sh; head -c -12 /tmp/whole.sh >/tmp/half.sh; chmod a+r /tmp/whole.sh`,
      )
      expect(await bare.sh(`sh /tmp/half.sh ${LINE()}`, { stdin: token('good') })).toMatchObject({
        code: 0,
        stdout: '',
        stderr: '',
      })
      expect(
        await bare.sh(`runuser -u nobody -- sh /tmp/whole.sh ${LINE()}`, { stdin: token('good') }),
      ).toMatchObject({ code: 1, stderr: expect.stringContaining('sudo is not installed') as string })
      expect(await installedFiles(bare)).toBe(untouched)
    })
  })

  test('install.sh downloads the xz archive if the host has xz, and the gzip archive otherwise', async () => {
    await site.offer(stub('2.0.0'))
    expect(await runJoinCommand(bare)).toMatchObject({
      code: 0,
      stdout: expect.stringContaining(' gz).') as string,
    })
    expect(await runJoinCommand(host)).toMatchObject({
      code: 0,
      stdout: expect.stringContaining(' xz).') as string,
    })
  })

  test('install.sh tells the user when the enrolment is waiting for approval or was refused', async () => {
    const node = Buffer.from(
      `#!/bin/sh\ncase $1 in -e) exit ;; esac\nword=refused; grep -q pending /var/lib/drover/join-token && word=pending\necho "{\\"state\\": \\"$word\\", \\"message\\": \\"the token was used up\\", \\"name\\": \\"edge-01\\"}" >/run/drover/agent-state.json\nexec sleep 100000\n`,
    )
    await site.offer(stub('3.0.0', { runtime: { node } }))
    for (const on of [host, bare]) expect((await script(on, '--uninstall')).code).toBe(0)
    expect(await runJoinCommand(host, { word: 'pending' })).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('drover approve host edge-01') as string,
    })
    expect(await runJoinCommand(bare, { word: 'used' })).toMatchObject({
      code: 3,
      stderr: expect.stringContaining('this host was refused: the token was used up') as string,
    })
    await bare.must('echo {} >/var/lib/drover/enrolment.json')
    expect(await runJoinCommand(bare, { word: 'used' })).toMatchObject({
      code: 3,
      stderr: expect.stringContaining('run a new join command with --re-enrol at the end') as string,
    })
  })
})
