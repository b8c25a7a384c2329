import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { HostResponseSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { ExecResult } from './command.ts'
import { readFakeK3sEvents } from './drover/ledger.ts'
import { readStepJournals } from './drover/journal-triggers.ts'
import { diffFingerprints, captureHostFingerprint } from './drover/host-fingerprint.ts'
import { listResources, openSite, describeHost, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

/** Builds a single-server spec from the fields that vary between test cases. */
const specOf = ({ cluster = 'home', k3s = 'version: VERSION', server = 'one' }): string =>
  `cluster: ${cluster}\nk3s: { ${k3s} }\nservers: { names: [${server}] }\nnetwork: { node: 10.0.0.0/24 }\n`
const REMEDY = 'drover: the plan has errors; nothing was changed\nFix them, then plan again.\n'
const WRONG_SHA256 = 'b'.repeat(64)

// Runs only with the fake k3s, because every error here is reported before k3s would start.
describe.skipIf(skipOrFail() || (process.env['K3S_BIN'] ?? '') !== '')('bad input and faults', () => {
  let site: Site
  let one: Host
  let two: Host
  let sha256 = ''

  beforeAll(async () => {
    site = await openSite({ name: 'faults', hosts: { one: 'server', two: 'worker' } })
    one = site.lab.host('one')
    two = site.lab.host('two')
    sha256 = createHash('sha256').update(readFileSync(site.k3s.path)).digest('hex')
  })
  afterAll(() => site.close())

  const planned = (options: Parameters<typeof specOf>[0]) =>
    site.drover(['plan', '-f', site.spec('fault', specOf(options))])
  const applied = (options: Parameters<typeof specOf>[0]) =>
    site.drover(['apply', '-f', site.spec('fault', specOf(options)), '--yes', '--wait'], {
      timeoutMs: 200_000,
    })
  const captureState = (): ReturnType<typeof captureHostFingerprint> =>
    captureHostFingerprint(one, { without: ['/var/lib/drover', '/etc/drover'] })
  /**
   * Captures the host's state, without processes and transient systemd units such as those that collect the
   * inventory.
   */
  const stableState = async (): Promise<string[]> =>
    (await captureState()).filter(
      (line) => !/^unit (?:run-|drover-step-)|^process |^service (?:run-|drover-step-)|^unit k3s/.test(line),
    )
  const idIn = (text: string, prefix: string): string =>
    new RegExp(`${prefix}-[a-z2-7]{16}`).exec(text)?.[0] ?? `no ${prefix} in ${text}`
  /** Runs `work` and returns what changed on host `one`. */
  const changesOf = async (work: () => Promise<unknown>): Promise<string[]> => {
    const before = await stableState()
    await work()
    return diffFingerprints(before, await stableState())
  }
  const deleteCluster = (cluster: string): Promise<string> =>
    site.must(['delete', 'cluster', cluster, '--confirm', cluster, '--wait'], { timeoutMs: 200_000 })

  describe('errors reported in the plan', () => {
    const CASES = [
      ['a host that nobody knows', { server: 'ghost' }, 'there is no host called ghost'],
      [
        'a version with no known hash',
        { k3s: 'version: v1.35.1+k3s1' },
        'there is no SHA-256 on record for k3s v1.35.1+k3s1 on amd64',
      ],
      [
        'a hash that the cache does not hold',
        { k3s: `version: VERSION, origin: cache, sha256: { amd64: ${WRONG_SHA256} }` },
        'there is no SHA-256 on record for k3s v1.36.2+k3s1 on amd64',
      ],
    ] as const
    test.each(CASES)(
      '`drover plan` and `drover apply` reject a spec with %s and change nothing',
      async (_what, options, finding) => {
        const output: string[] = []
        expect(
          await changesOf(async () => {
            for (const done of [await planned(options), await applied(options)])
              output.push(`${String(done.code)} ${done.stdout}${done.stderr}`)
          }),
        ).toEqual([])
        for (const one of output)
          expect(one).toMatch(
            new RegExp(`^3 Plan for cluster home[^]*ERROR +${finding.replaceAll('+', '\\+')}[^]*${REMEDY}$`),
          )
        expect(await site.must(['get', 'clusters', '-o', 'name'])).toBe('')
      },
    )

    const HOST_CASES = [
      {
        what: 'a used port',
        spoil:
          'systemd-run -q --unit=holder /opt/drover/current/node -e "require(\'node:net\').createServer().listen(6443)"; until ss -Hltn sport = :6443 | grep -q .; do sleep 0.1; done',
        mend: 'systemctl stop holder',
        finding: 'tcp/6443 \\(node\\) is already in use on one',
      },
      {
        what: 'a disk without room',
        spoil: 'mount -t tmpfs -o size=300m tmpfs /var/lib/rancher',
        mend: 'umount -l /var/lib/rancher',
        finding: 'one has 300 MB free for k3s and needs 2048 MB',
      },
      {
        what: 'an upstream k3s',
        spoil:
          'printf "#!/bin/sh\\n" >/usr/local/bin/k3s; printf "[Unit]\\nDescription=Lightweight Kubernetes\\n[Service]\\nExecStart=/usr/local/bin/k3s server\\n" >/etc/systemd/system/k3s.service',
        mend: 'rm /usr/local/bin/k3s /etc/systemd/system/k3s.service',
        finding:
          "one has a k3s that Drover didn't install: /usr/local/bin/k3s, /etc/systemd/system/k3s.service",
      },
    ] as const
    test.each(HOST_CASES)(
      'planning rejects a host with $what, and accepts the host once that is fixed',
      async ({ spoil, mend, finding }) => {
        await one.must(spoil)
        const output: string[] = []
        expect(
          await changesOf(async () => {
            const done = await applied({})
            output.push(`${String(done.code)} ${done.stdout}${done.stderr}`)
          }),
        ).toEqual([])
        expect(output[0]).toMatch(new RegExp(`^3 Plan for cluster home[^]*ERROR +${finding}[^]*${REMEDY}$`))
        await one.must(mend)
        expect(await planned({})).toMatchObject({
          code: 0,
          stdout: expect.not.stringContaining('ERROR') as string,
        })
      },
    )
  })

  describe('errors reported by the host', () => {
    /**
     * Runs a command that is expected to fail. Checks that the host is unchanged, both afterwards and after
     * the cluster is deleted.
     */
    const runFailing = async (work: () => Promise<ExecResult>): Promise<string> => {
      const before = await stableState()
      const { code, stdout, stderr } = await work()
      expect(diffFingerprints(before, await stableState())).toEqual([])
      expect(readFakeK3sEvents(one)).toEqual([])
      const status = await site.must(['status', 'home'])
      await deleteCluster('home')
      expect(diffFingerprints(before, await stableState())).toEqual([])
      return `${String(code)} ${stdout}${stderr}\n${status}`
    }

    test("a host rejects a corrupted k3s binary from the coordinator's cache because of its checksum", async () => {
      const file = join(site.adminDir, 'coordinator', 'artifacts', sha256)
      const good = readFileSync(file)
      appendFileSync(file, '\n')
      const output = await runFailing(() => applied({ k3s: 'version: VERSION, origin: cache' })).finally(() =>
        writeFileSync(file, good),
      )
      expect(output).toMatch(
        /^3 [^]*drover: run run-[a-z2-7]{16} needs attention: .*k3s from 10\.0\.0\.2:8443 has the wrong SHA-256\nSee why with drover status home, then continue with drover retry run-/,
      )
      expect(output).toContain('Correct the hash in the spec, or replace the file at its origin.')
    })

    test("`drover apply` stops when no file in the host's import directory matches the spec's checksum", async () => {
      await one.writeFile('/var/lib/drover/import/k3s', readFileSync(site.k3s.path))
      const output = await runFailing(() =>
        applied({ k3s: `version: VERSION, origin: file, sha256: { amd64: ${WRONG_SHA256} }` }),
      )
      expect(output).toMatch(
        /^3 [^]*needs attention: .*no file in \/var\/lib\/drover\/import with the SHA-256 b{64}\nSee why with/,
      )
    })

    test("a run stops and needs attention when the host's disk fills up between plan and approval", async () => {
      const pending = await site.drover(['apply', '-f', site.spec('fault', specOf({}))])
      await one.must('mount -t tmpfs -o size=300m tmpfs /var/lib/rancher')
      const result = await site.drover(['approve', idIn(pending.stderr, 'fc'), '--wait'], {
        timeoutMs: 200_000,
      })
      expect(await one.sh('ls /usr/local/bin/k3s')).toMatchObject({ stdout: '' })
      await one.must('umount -l /var/lib/rancher')
      await deleteCluster('home')
      expect(result).toMatchObject({
        code: 3,
        stderr: expect.stringMatching(
          /needs attention: .*(?:MB free and needs 1024 MB|300 MB free for k3s and needs 2048 MB.*)\nSee why/,
        ) as string,
      })
    })
  })

  describe('host policy, competing plans and the import directory', () => {
    const fromFile = (): Parameters<typeof specOf>[0] => ({
      k3s: `version: VERSION, origin: file, sha256: { amd64: ${sha256} }, images: { amd64: [{ name: extra.tar, sha256: ${hashOf('an image')} }] }`,
    })
    let run = ''
    let other = ''

    test('/etc/drover/VETO on a host blocks every step there, and `drover status` explains why', async () => {
      await one.writeFile('/var/lib/drover/import/images-of-any-name', 'an image')
      await one.must('touch /etc/drover/VETO')
      const result = await site.drover(['apply', '-f', site.spec('other', specOf({ cluster: 'other' }))])
      other = idIn(result.stderr, 'fc')
      let output = ''
      expect(
        await changesOf(async () => {
          const done = await applied(fromFile())
          output = `${String(done.code)} ${done.stdout}${done.stderr}`
        }),
      ).toEqual([])
      run = idIn(output, 'run')
      expect(output).toMatch(/^3 [^]*needs attention: .*\/etc\/drover\/VETO exists\nSee why with/)
      expect(await site.must(['status', 'home'])).toContain(
        `Delete that file on the host, then run \`drover retry ${run}\`.`,
      )
    })

    test("a host assigned to one cluster can't be assigned to another", async () => {
      expect(await site.drover(['approve', other])).toMatchObject({
        code: 3,
        stderr: expect.stringMatching(
          /one has been given to cluster home in the meantime[^]*Plan again/,
        ) as string,
      })
      expect(await planned({ cluster: 'other' })).toMatchObject({
        code: 3,
        stdout: expect.stringContaining('one belongs to cluster home') as string,
        stderr: REMEDY,
      })
      expect(await site.must(['get', 'clusters', '-o', 'name'])).toBe('home\n')
    })

    test('a host refuses a step kind that its policy.json denies, and runs the other steps', async () => {
      await one.writeFile(
        '/etc/drover/policy.json',
        JSON.stringify({ version: 1, deny_types: ['k3s.start'] }),
      )
      await one.must('rm /etc/drover/VETO')
      const done = await site.drover(['retry', run, '--wait'], { timeoutMs: 200_000 })
      expect(done).toMatchObject({
        code: 3,
        stderr: expect.stringContaining('/etc/drover/policy.json: deny_types includes k3s.start') as string,
      })
      expect(await site.must(['status', 'home'])).toContain('Change /etc/drover/policy.json on the host.')
      expect(readFakeK3sEvents(one)).toEqual([])
      expect(await one.sh('systemctl is-enabled k3s')).toMatchObject({ stdout: 'disabled\n' })
    })

    test('once the VETO and policy files are removed, a retry installs k3s from the import directory', async () => {
      await one.must('rm /etc/drover/policy.json')
      await site.must(['retry', run, '--wait'], { timeoutMs: 200_000 })
      expect(await site.must(['status', 'home'])).toMatch(/^one +server +.*connected +active +ready/m)
      const install = readStepJournals(one, 0)
        .filter(({ kind }) => kind === 'binary.install')
        .at(-1)
      expect(install?.records.find(({ type }) => type === 'DONE')).toMatchObject({ result: { from: 'file' } })
      expect(await one.readFile('/var/lib/rancher/k3s/agent/images/extra.tar')).toBe('an image')
      expect(readFakeK3sEvents(one).filter(({ event }) => event === 'start')).toHaveLength(1)
      await deleteCluster('home')
    })
  })

  describe('host identity', () => {
    test('a host cloned from a template enrols separately, with a warning about its machine-id', async () => {
      const twin = await site.lab.addHost({ name: 'twin', machineId: two.machineId })
      await site.join(twin)
      expect(await site.must(['describe', 'host', 'twin'])).toContain(
        'twin has the same machine-id as two, so it was cloned from a template; to give it its own, run this there and reboot: ',
      )
      expect((await describeHost(site, 'twin')).id).not.toBe((await describeHost(site, 'two')).id)
    })

    test('`drover join-command --replace` refuses a host that is online or unknown', async () => {
      expect(await site.drover(['join-command', '--replace', 'two'])).toMatchObject({
        code: 3,
        stderr: expect.stringContaining("two is connected, so it hasn't been reinstalled") as string,
      })
      expect(await site.drover(['join-command', '--replace', 'ghost'])).toMatchObject({
        code: 1,
        stderr: expect.stringMatching(/there is no host called ghost.*\nHosts: .*\btwo\b/) as string,
      })
    })

    test('a reinstalled host takes over its old name and labels, and the old installation is refused', async () => {
      const before = await describeHost(site, 'two')
      const mac = (await two.must('cat /sys/class/net/eth0/address')).trim()
      await two.shutdown()
      await until('two to be away', async () => ((await describeHost(site, 'two')).online ? null : true), {
        limitMs: 90_000,
      })
      const fresh = await site.lab.addHost({
        name: 'fresh',
        machineId: two.machineId,
        nics: [{ bridge: 'br0', mac }],
      })
      await site.join(fresh)
      expect(await site.must(['describe', 'host', 'fresh'])).toContain(
        'fresh looks like two after a reinstall: to keep the name, use drover join-command --replace two',
      )
      await fresh.must(`curl -fsSk ${site.url}/install.sh -o /root/i.sh; sh /root/i.sh --uninstall`)
      await site.must(['remove', 'host', 'fresh', '--confirm', 'fresh'])
      await site.join(fresh, '--replace', 'two')
      const after = await describeHost(site, 'two')
      expect(after).toMatchObject({
        labels: { role: 'worker' },
        state: 'active',
        online: true,
        findings: [{ code: 'host.same-machine' }],
      })
      expect(after.id).not.toBe(before.id)
      await fresh.powerCut()
      await two.boot()
      await until('the old one to be refused', async () =>
        (await two.must('cat /run/drover/agent-state.json || true')).includes('this host has been removed')
          ? true
          : null,
      )
      expect(
        (await listResources(site, 'hosts', HostResponseSchema)).map(({ name }) => name).toSorted(),
      ).toEqual(['one', 'twin', 'two'])
    })
  })
})

const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex')
