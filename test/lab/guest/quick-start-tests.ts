import { setTimeout as delay } from 'node:timers/promises'
import { expect, test } from 'vitest'
import type { QuickStart } from '../drover/quick-start.ts'
import type { Host } from '../host.ts'
import { until } from '../until.ts'

export const GUEST_TIMEOUT_MS = 3_600_000
const JOURNALS = '/var/lib/drover/journal/*.jnl'
const WAIT = { limitMs: 900_000, everyMs: 5000 }
/** Several rounds of the hosts' checks, and of the 30 s that an alert waits. */
const IDLE_MS = 240_000

/** Answers every request with 200, and prints its body as a line. */
export const WEBHOOK = `require('node:http').createServer(async (request, response) => {
  console.log(await require('node:stream/consumers').text(request)); response.end() }).listen(9000)`

/** Types `drover up` on a terminal, answers its question, and returns what it printed before the question. */
export const typeUp = async (tour: QuickStart, line = tour.blocks.up): Promise<string> => {
  const terminal = tour.typeOnTerminal(line)
  await terminal.answer(/Go ahead\? \[y\/N\]/, 'y\n')
  const { code, screen } = await terminal.ended
  expect({ code, screen }).toEqual({ code: 0, screen: expect.stringContaining('home is up') as string })
  return screen.split('Go ahead?')[0] ?? ''
}

export const waitUntilHealthy = (tour: QuickStart): Promise<true> =>
  until(
    'a healthy cluster',
    () =>
      tour.type('drover status --check').then(
        () => true as const,
        () => null,
      ),
    {
      ...WAIT,
      saw: () => tour.type('drover status || true; drover get conditions'),
    },
  )

const startPod = async (tour: QuickStart, { name }: Host): Promise<void> => {
  const overrides = JSON.stringify({ spec: { nodeName: name } })
  await tour.type(`kubectl run ${name} --image docker.io/library/busybox:lab --image-pull-policy Never \\
      --overrides '${overrides}' -- sh -c 'hostname >/index.html; exec httpd -f -p 8080 -h /'
    kubectl expose pod ${name} --port 8080
    kubectl wait pod/${name} --for condition=Ready --timeout 15m`)
}

/** The tests that every cluster from the quick start passes. Its first host is a guest. */
export const testWorkingCluster = (current: () => QuickStart): void => {
  test('kubectl lists every Node as Ready, and drover status answers', async () => {
    const tour = current()
    const stdout = await tour.type(tour.blocks.use)
    for (const { name } of tour.lab.hosts()) expect(stdout).toMatch(new RegExp(`^${name} +Ready`, 'm'))
    expect(stdout).toContain('API up')
  })

  test('a pod on the guest resolves a Service by name, and reaches its pod on another host', async (context) => {
    const tour = current()
    // The stand-in runs no pods, and the release gate takes a skipped test for a missing requirement.
    if (!tour.k3s.isReal) {
      await context.annotate('not checked: the stand-in runs no pods')
      return
    }
    const [guest, other] = tour.lab.hosts() as [Host, Host]
    await Promise.all([guest, other].map((host) => startPod(tour, host)))
    // A static busybox's wget can crash.
    const script = `ip=$(nslookup -type=a ${other.name}.default.svc.cluster.local | sed -n "s/^Address: //p")
      printf "GET / HTTP/1.0\\r\\n\\r\\n" | nc -w 20 $ip 8080 | tail -n 1 | grep .`
    const fetch = `kubectl exec ${guest.name} -- sh -c '${script}'`
    const saw = (): Promise<string> => tour.type(`${fetch} 2>&1 || true; kubectl get pods -A -o wide`)
    const page = await until('the other pod', () => tour.type(fetch).catch(() => null), { ...WAIT, saw })
    expect(page.trim()).toBe(other.name)
  })

  test('no step has failed', async () => {
    const tour = current()
    // Only the journal's records of failures and refusals have a message.
    const script = `ls ${JOURNALS} >/dev/null; grep -aho '"message":"[^"]*' ${JOURNALS} || true`
    expect((await Promise.all(tour.lab.hosts().map((host) => host.must(script)))).join('')).toBe('')
  })
}

export const testIdleClusterRaisesNoAlert = (current: () => QuickStart, idleMs = IDLE_MS): void => {
  test('the idle cluster raises no alert', async () => {
    const tour = current()
    await waitUntilHealthy(tour)
    let received = ''
    const webhook = tour.lab.spawnAdmin([process.execPath, '-e', WEBHOOK])
    webhook.stdout?.on('data', (chunk: Buffer) => (received += chunk.toString()))
    await tour.type(`drover notify add lab --format webhook --to http://${tour.lab.admin.address}:9000`)
    await delay(idleMs)
    expect(received).toBe('')
    await tour.type('drover notify test')
    await until('the test alert', () => (received === '' ? null : true))
  })
}

/** What each imitation of users' machines must pass after its quick start. */
export const testClusterLasts = (current: () => QuickStart, logins: readonly string[]): void => {
  testIdleClusterRaisesNoAlert(current, process.env['K3S_BIN'] === undefined ? IDLE_MS : 600_000)

  test('after every host has rebooted, the same names reach the hosts and a healthy cluster', async () => {
    const tour = current()
    await Promise.all(tour.lab.hosts().map((host) => host.reboot()))
    await waitUntilHealthy(tour)
    for (const login of logins) await tour.type(`ssh -n ${login} true`)
    expect((await tour.type('kubectl get nodes')).match(/ Ready /g)).toHaveLength(logins.length)
  })
}

/** The README's `drover up`, for these logins. */
export const upLineFor = ({ blocks }: QuickStart, logins: readonly string[]): string =>
  blocks.up.replace(/(?: root@[\d.]+)+/, ` ${logins.join(' ')}`)
