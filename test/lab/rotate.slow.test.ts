import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { RunResponseSchema, SnapshotResponseSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import * as z from 'zod'
import { readStepJournals, killAgent, waitForJournalRecord } from './drover/journal-triggers.ts'
import { listResources, openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const SPEC = `cluster: lasting
k3s: { version: VERSION }
servers: { names: [one, two, three] }
agents: { names: [worker] }
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }
serverOptions: { secrets-encryption: true }
`
const LONG_TIMEOUT = { timeoutMs: 900_000 }
const LONG_POLL = { limitMs: 600_000, everyMs: 2000 }
const SERVERS = ['one', 'two', 'three'] as const
const ALL = [...SERVERS, 'worker'] as const

const CertificateListSchema = z.array(
  z.object({
    cluster: z.string().nullable(),
    host: z.string().nullable(),
    use: z.string(),
    endsAt: z.number().nullable(),
    certificates: z.array(z.object({ file: z.string(), endsAt: z.number() })),
  }),
)

describe.skipIf(skipOrFail())('rotations in a cluster of three servers and a worker', () => {
  let site: Site
  let kubeconfig = ''

  beforeAll(async () => {
    site = await openSite({
      name: 'rotate',
      hosts: { one: 'server', two: 'server', three: 'server', worker: 'worker' },
    })
    await site.must(['apply', '-f', site.spec('lasting', SPEC), '--yes', '--wait'], LONG_TIMEOUT)
    kubeconfig = join(site.adminDir, 'lasting.yaml')
    writeFileSync(kubeconfig, await site.must(['kubeconfig', 'lasting', '--admin-kubeconfig']), {
      mode: 0o600,
    })
  }, 900_000)
  afterAll(() => site.close())

  /** Returns the distinct tokens on these hosts, without the CA hash prefix. */
  const tokens = async (user: 'server' | 'agent', hosts: readonly string[]): Promise<readonly string[]> => {
    const read = hosts.map((name) =>
      site.lab.host(name).must(`sed 's/.*:://; s/^[a-z]*://' /etc/rancher/k3s/drover-${user}-token`),
    )
    return [...new Set((await Promise.all(read)).map((token) => token.trim()))]
  }
  /** Returns one entry for each server whose k3s last started with this token. */
  const startedWith = async (user: 'server' | 'agent', token: string): Promise<readonly string[]> => {
    const file = `/var/lib/rancher/k3s/server/${user === 'agent' ? 'agent-' : ''}token`
    const read = SERVERS.map((name) => site.lab.host(name).must(`cat ${file}`))
    return (await Promise.all(read)).filter((text) => text.includes(token))
  }
  const allReady = (): Promise<string> =>
    until(
      'every Node',
      async () => {
        const nodes = await site.kubectl(kubeconfig, 'get', 'nodes').catch(() => '')
        return ALL.every((name) => new RegExp(`^${name} +Ready`, 'm').test(nodes)) ? nodes : null
      },
      LONG_POLL,
    )
  /** Restarts every server, as a reboot would, to prove that its files still match the datastore. */
  const restartServers = async (): Promise<void> => {
    for (const name of SERVERS) await site.lab.host(name).must('systemctl restart k3s')
    await allReady()
  }

  /**
   * Starts a rotation. Retries while Drover refuses it because a server that has just restarted isn't voting
   * in etcd yet.
   */
  const rotate = (what: string, ...args: readonly string[]): Promise<string> =>
    until(
      `a plan for ${what}`,
      async () => {
        const rotation = site.must(['rotate', what, 'lasting', '--yes', ...args], LONG_TIMEOUT)
        return rotation.catch((error: unknown) => {
          if (String(error).includes("while a server isn't up and connected")) return null
          throw error
        })
      },
      LONG_POLL,
    )

  /**
   * Returns the expiry time of each certificate that the hosts report, keyed by host and file. CAs are
   * excluded.
   */
  const certificateExpiries = async (): Promise<ReadonlyMap<string, number>> => {
    const certificateList = CertificateListSchema.parse(
      JSON.parse(await site.must(['get', 'certificates', '-o', 'json'])),
    )
    return new Map(
      certificateList
        .filter(({ host, use }) => host !== null && use === 'k3s')
        .flatMap(({ host, certificates }) =>
          certificates.map(({ file, endsAt }): [string, number] => [`${String(host)} ${file}`, endsAt]),
        ),
    )
  }
  const authorities = (): Promise<readonly string[]> =>
    Promise.all(
      ['one', 'two', 'three'].map((name) =>
        site.lab.host(name).must('sha256sum < /var/lib/rancher/k3s/server/tls/server-ca.crt'),
      ),
    )

  test("certificate rotation renews every host in turn, even when a step's process is killed", async () => {
    const before = await until('the dates of every host', async () => {
      const now = await certificateExpiries()
      return ALL.every((name) => [...now.keys()].some((key) => key.startsWith(`${name} `))) ? now : null
    })
    const cas = await authorities()
    const since = Date.now()
    const two = site.lab.host('two')
    const killed = (async () => {
      await waitForJournalRecord({
        host: two,
        kind: 'k3s.start',
        type: 'APPLYING',
        since,
        limitMs: 280_000,
        everyMs: 20,
      })
      killAgent(site.lab.name, two, 'run-step')
    })()
    const rotating = site.must(['rotate', 'certificates', 'lasting', '--yes', '--wait'], LONG_TIMEOUT)
    await Promise.all([rotating, killed])
    const after = await until('the new dates', async () => {
      const now = await certificateExpiries()
      return [...before].every(([key, end]) => (now.get(key) ?? 0) > end) ? now : null
    })
    expect([...after.keys()].toSorted()).toEqual([...before.keys()].toSorted())
    expect(await authorities()).toEqual(cas)
    const restarts = ALL.map(
      (name) =>
        readStepJournals(site.lab.host(name), since).find(({ kind }) => kind === 'k3s.start')?.at ?? 0,
    )
    // Check that the worker restarted last, after all the servers.
    expect(restarts.at(-1)).toBe(Math.max(...restarts))
    expect(new Set(restarts).size).toBe(ALL.length)
    const nodes = await site.kubectl(kubeconfig, 'get', 'nodes')
    for (const name of ALL) expect(nodes).toMatch(new RegExp(`^${name} +Ready`, 'm'))
  }, 900_000)

  /** Runs a command on several hosts and returns the distinct outputs. */
  const distinctOutputs = async (hosts: readonly string[], command: string): Promise<readonly string[]> => {
    const outputs = await Promise.all(hosts.map((name) => site.lab.host(name).must(command)))
    return [...new Set(outputs.map((text) => text.trim()))]
  }
  const servedCas = (): Promise<readonly string[]> =>
    distinctOutputs(SERVERS, 'curl -sk https://127.0.0.1:6443/cacerts')

  test('CA rotation completes even when the first server loses power during the datastore update', async () => {
    const before = await servedCas()
    expect(before).toHaveLength(1)
    const since = Date.now()
    const one = site.lab.host('one')
    const cut = (async () => {
      await waitForJournalRecord({ host: one, kind: 'k3s.rotate', type: 'APPLYING', since, limitMs: 280_000 })
      await one.powerCut()
      await one.boot()
    })()
    await Promise.all([rotate('ca', '--wait'), cut])
    const after = await servedCas()
    expect(after).toHaveLength(1)
    expect(after).not.toEqual(before)
    const named = 'cut -d: -f1 /var/lib/rancher/k3s/server/token'
    const pinned = 'cut -d: -f1 /etc/rancher/k3s/drover-agent-token'
    const hashes = await distinctOutputs(SERVERS, named)
    await until('the tokens of all hosts to name it', async () =>
      (await distinctOutputs(ALL, pinned)).join(' ') === hashes.join(' ') ? true : null,
    )
    expect(await distinctOutputs(SERVERS, 'ls /var/lib/rancher/k3s/server | grep next-ca || true')).toEqual([
      '',
    ])
    await allReady()
  }, 900_000)

  test('after a CA rotation, every host starts with the new CA when k3s is restarted', async () => {
    const now = await servedCas()
    for (const name of SERVERS) await site.lab.host(name).must('systemctl restart k3s')
    await site.lab.host('worker').must('systemctl restart k3s-agent')
    await allReady()
    expect(await servedCas()).toEqual(now)
  }, 900_000)

  test('server token rotation completes even when the first server loses power partway through', async () => {
    const before = await tokens('server', SERVERS)
    expect(before).toHaveLength(1)
    const since = Date.now()
    const one = site.lab.host('one')
    const cut = (async () => {
      await waitForJournalRecord({ host: one, kind: 'k3s.rotate', type: 'APPLYING', since, limitMs: 280_000 })
      await one.powerCut()
      await one.boot()
    })()
    await Promise.all([rotate('server-token', '--wait'), cut])
    const after = await tokens('server', SERVERS)
    expect(after).toHaveLength(1)
    expect(after).not.toEqual(before)
    await restartServers()
  }, 900_000)

  test('agent token rotation reaches a worker that was offline and whose Node was deleted', async () => {
    const before = await tokens('agent', ALL)
    expect(before).toHaveLength(1)
    const worker = site.lab.host('worker')
    await worker.powerCut()
    await rotate('agent-token')
    const haveAll = async (): Promise<true | null> =>
      (await startedWith('agent', before[0] ?? '')).length === 0 ? true : null
    await until('the new token on all servers', haveAll, LONG_POLL)
    await until('the Node to be gone', () =>
      site.kubectl(kubeconfig, 'delete', 'node', 'worker').catch(() => null),
    )
    await worker.boot()
    await until(
      'the worker with the new token',
      async () => ((await listResources(site, 'runs', RunResponseSchema))[0]?.state === 'done' ? true : null),
      LONG_POLL,
    )
    expect(await tokens('agent', ALL)).toHaveLength(1)
    await allReady()
    await restartServers()
  }, 900_000)

  test.runIf(process.env['K3S_BIN'])(
    'Secrets stay readable after the encryption keys are rotated and all servers are restarted',
    async () => {
      const state = (name: string): Promise<string> =>
        site.lab.host(name).must('cat /var/lib/rancher/k3s/server/cred/encryption-state.json')
      const secret = ['create', 'secret', 'generic', 'kept', '--from-literal=word=still-here']
      await site.kubectl(kubeconfig, ...secret)
      const before = await state('one')
      await rotate('encryption-keys', '--wait')
      const after = await Promise.all(SERVERS.map(state))
      expect(new Set(after).size).toBe(1)
      expect(after[0]).toMatch(/^reencrypt_finished-/)
      expect(after[0]).not.toBe(before)
      await restartServers()
      const kept = await site.kubectl(kubeconfig, 'get', 'secret', 'kept', '-o', 'jsonpath={.data.word}')
      expect(Buffer.from(kept, 'base64').toString()).toBe('still-here')
    },
    1_500_000,
  )

  test('restoring a snapshot from before the token rotation brings back the old server token', async () => {
    const now = await tokens('server', SERVERS)
    const snapshot = 'before-server-token-1-1'
    await site.must(
      ['restore', 'lasting', '--snapshot', snapshot, '--confirm', 'lasting', '--wait'],
      LONG_TIMEOUT,
    )
    const back = await tokens('server', SERVERS)
    expect(back).toHaveLength(1)
    expect(back).not.toEqual(now)
    await restartServers()
  }, 900_000)

  test('restoring a snapshot from before the CA rotation brings back the old CA on all hosts', async () => {
    const replaced = await servedCas()
    const snapshots = await listResources(site, 'snapshots', SnapshotResponseSchema)
    const [first] = snapshots
      .filter(({ name }) => name.startsWith('before-ca-'))
      .toSorted((a, b) => a.at - b.at)
    await site.must(
      ['restore', 'lasting', '--snapshot', first?.name ?? '', '--confirm', 'lasting', '--wait'],
      LONG_TIMEOUT,
    )
    expect(await servedCas()).toHaveLength(1)
    expect(await servedCas()).not.toEqual(replaced)
    await allReady()
  }, 900_000)
})
