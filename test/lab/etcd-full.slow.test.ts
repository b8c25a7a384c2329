import { type EtcdStatusResponse, EtcdStatusSchema } from '@drover/protocol/etcd'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { readStatusLine } from './drover/health.ts'
import { openSite, type Site } from './drover/site.ts'
import { type Fault, faultScript } from './faults/fault.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const QUOTA_MB = 64
const SMALL_QUOTA = `, etcd-arg: [quota-backend-bytes=${String(QUOTA_MB * 2 ** 20)}]`
const LONG_TIMEOUT = { timeoutMs: 280_000 }
const DEFRAG = ['etcd', 'defrag', 'home', '--yes', '--wait']

const specOf = (servers: readonly string[], quota: string): string => `cluster: home
k3s: { version: VERSION }
servers: { names: [${servers.join(', ')}] }
datastore: etcd
etcd: { defrag: false }
network: { node: 10.0.0.0/24 }
snapshots: false
options: { disable: [traefik, servicelb, metrics-server, local-storage, coredns]${quota} }
`

/** Writes values until etcd refuses or `count` are written. A key with `$i` makes them live data. */
const writeScript = (key: string, bytes: number, count = 1000): string => `
value=$(head -c ${String(bytes)} /dev/urandom | base64 -w0)
for i in $(seq ${String(count)}); do
  printf '{"key":"%s","value":"%s"}' "$(printf ${key} | base64)" "$value" >/root/put
  etcd kv/put @/root/put >/dev/null || break
done`

const DISARM = `
for id in $(etcd maintenance/alarm {} | grep -o 'memberID":"[0-9]*' | grep -o '[0-9]*'); do
  etcd maintenance/alarm '{"action":"DEACTIVATE","alarm":"NOSPACE","memberID":"'$id'"}'
done`

/**
 * Fills etcd until even the smallest write is refused, because a restart of k3s clears an alarm that only a
 * large one has raised. A snapshot that nobody reads keeps etcd from reusing pages, which makes that quick.
 */
const fillScript = (key: string): string => `${writeScript(key, 400_000)}
etcd maintenance/snapshot {} | sleep 60 >/dev/null 2>&1 &
${DISARM}${writeScript(`${key}-small`, 30_000)}${DISARM}${writeScript(`${key}-tiny`, 100)}
kill $! || true`

describe.skipIf(skipOrFail()).each([[['one', 'two', 'three']], [['one']]])('a full etcd on %j', (servers) => {
  let site: Site
  const on = (name: string, script: string): Promise<string> =>
    site.lab.host(name).must(faultScript({ unit: 'k3s' } as Fault, script), LONG_TIMEOUT)
  const onFirst = (script: string): Promise<string> => on('one', script)
  const status = async (): Promise<EtcdStatusResponse> =>
    EtcdStatusSchema.parse(JSON.parse(await site.must(['etcd', 'status', 'home', '-o', 'json'])))
  const apply = (quota: string): Promise<string> =>
    site.must(['apply', '-f', site.spec('home', specOf(servers, quota)), '--yes', '--wait'], LONG_TIMEOUT)
  const untilStatusSays = (text: string): Promise<unknown> =>
    until(`the status to say "${text}"`, async () => (await readStatusLine(site)).includes(text) || null, {
      limitMs: 90_000,
      saw: () => readStatusLine(site),
    })

  /** The script stops at any failed write, also while k3s restarts, so it is repeated until etcd is full. */
  const fill = async (key: string): Promise<void> => {
    const readMember = () => onFirst('etcd maintenance/status {} || echo {}')
    const isFull = async () => {
      const member = await readMember()
      const { dbSize } = JSON.parse(member) as { dbSize?: string }
      if (member.includes('NOSPACE') && Number(dbSize) >= QUOTA_MB * 2 ** 20) return true
      if (dbSize !== undefined) await onFirst(fillScript(key))
      return null
    }
    await until('etcd to be full', isFull, { limitMs: 280_000, saw: readMember })
  }

  /** Restarts k3s on all servers under the alarm, and waits until it has failed to start on one of them. */
  const restartAll = async (): Promise<void> => {
    const hosts = servers.map((name) => site.lab.host(name))
    const since = Math.floor(Date.now() / 1000)
    // A stop can take long, and Drover refuses to defragment until it has ended.
    const restart = 'systemctl stop k3s && systemctl start --no-block k3s'
    await Promise.all(hosts.map((host) => host.must(restart, LONG_TIMEOUT)))
    const grep = [
      'sh',
      '-c',
      `journalctl -u k3s --since @${String(since)} | grep -q 'failed to save bootstrap'`,
    ]
    const hasFailed = async () =>
      (await Promise.all(hosts.map((host) => host.exec(grep)))).some(({ code }) => code === 0) || null
    const saw = () => onFirst('etcd maintenance/status {} || true; journalctl -u k3s -n 40 -o cat')
    await until('k3s to exit at startup', hasFailed, { limitMs: 120_000, everyMs: 1000, saw })
  }

  const expectWritesOnEveryServer = async (name: string): Promise<void> => {
    for (const server of servers) {
      const create = `k3s kubectl create configmap ${name}-${server}-$(date +%s) -n default --from-literal=a=b`
      const write = async () => (await site.lab.host(server).exec(['sh', '-c', create])).code === 0 || null
      await until(`a write on ${server}`, write, { limitMs: 120_000, everyMs: 1000 })
    }
    const isHealthy = async () => (await status()).members.every(({ state }) => state === 'healthy') || null
    await until('healthy members', isHealthy, { limitMs: 60_000 })
    expect((await status()).alarms).toEqual([])
  }

  beforeAll(async () => {
    site = await openSite({
      name: 'etcd-full',
      hosts: Object.fromEntries(servers.map((name) => [name, 'server'])),
    })
    await apply(SMALL_QUOTA)
  })
  afterAll(() => site.close())

  test("history is compacted and defragmented with the leader last, and the API servers' key records it", async () => {
    await onFirst(writeScript('history', 750_000, 30))
    const leader = (await status()).members.find((member) => member.leader)?.host
    const output = await site.must(DEFRAG, LONG_TIMEOUT)
    const turns = [...output.matchAll(/^(\w+): \d\d MB before, \d MB after$/gm)].map(([, host]) => host)
    expect({ output, turns: turns.length, last: turns.at(-1) }).toMatchObject({
      turns: servers.length,
      last: leader,
    })
    expect(await onFirst(`etcd kv/range '{"key":"${btoa('compact_rev_key')}"}'`)).toContain('"count":"1"')
    expect(await site.must(DEFRAG, LONG_TIMEOUT)).toContain('nothing to gain')
  })

  test('one command clears the alarm while k3s keeps exiting, and every server accepts writes', async () => {
    await fill('history')
    await until('the alarm', async () => (await status()).alarms.includes('NOSPACE') || null)
    await restartAll()
    await untilStatusSays('drover etcd defrag home')
    expect(await site.must(DEFRAG, LONG_TIMEOUT)).toContain('The NOSPACE alarm is cleared')
    await expectWritesOnEveryServer('cleared')
  })

  test('if live data fills the quota, the alarm stays until the spec raises the quota', async () => {
    // Writing leaves free pages behind, so the live data passes 90 % only with defragmentations in between.
    for (const count of [80, 20]) {
      await onFirst(writeScript(`live-${String(count)}-$((100 + i))`, 600_000, count))
      await Promise.all(servers.map((name) => on(name, 'etcd maintenance/defragment {}')))
    }
    await fill('live-$i')
    await restartAll()
    const { code, stderr } = await site.drover(DEFRAG, LONG_TIMEOUT)
    expect([code, stderr]).toEqual([1, expect.stringMatching(/the live data fills etcd.*etcd\.quotaGb/s)])
    // A k3s that starts just below the quota clears its own alarm, so etcd is filled to the brim again.
    await fill('more-$i')
    await restartAll()
    await untilStatusSays('etcd.quotaGb')
    await apply('')
    await expectWritesOnEveryServer('raised')
  })
})
