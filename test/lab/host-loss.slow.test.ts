import { spawnSync } from 'node:child_process'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import {
  moveForwarderTo,
  startCommandLoop,
  startRequestRecorder,
  stopForwarders,
  waitUntilWorking,
} from './drover/host-loss.ts'
import { openQuickStart, type QuickStart } from './drover/quick-start.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const pathOf = (tool: string): string =>
  spawnSync('sh', ['-c', `command -v ${tool}`], { encoding: 'utf8' }).stdout.trim()
const ntfy = pathOf('ntfy')
const helm = pathOf('helm')
if (ntfy === '') console.log("host-loss: skipped, because it needs conda-forge's ntfy on the PATH")

const SERVERS = ['one', 'two', 'three']
const SPARE = 'root@10.0.0.14'
const WAIT = { limitMs: 300_000, everyMs: 3000 }
/** A valid key of another coordinator. */
const OTHER_KEY = 'AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX'

const STREAMS = `mkdir -p chart/templates; printf 'apiVersion: v2\\nname: demo\\nversion: 1.0.0\\n' >chart/Chart.yaml
kubectl create configmap from-helm --dry-run=client -o yaml >chart/templates/map.yaml
${helm || 'true'} upgrade --install demo ./chart >&2
echo hello | kubectl exec -i web -- cat
timeout 5 kubectl logs -f --tail 1 web || true
timeout 8 kubectl port-forward web 18080:8080 >/dev/null &
curl -s --retry 6 --retry-delay 1 --retry-connrefused http://127.0.0.1:18080/; wait`

/** Boots three servers and a spare host, and follows the README with an alert URL. */
const openCluster = async (name: string) => {
  const tour = await openQuickStart({ name, hosts: [...SERVERS, 'four'].map((host) => ({ name: host })) })
  const { lab, laptop } = tour
  const recorder = startRequestRecorder(lab)
  const topic = `http://${lab.admin.address}:9001/drover`
  lab.spawnAdmin([ntfy, 'serve', '--listen-http', ':9001'], { stdio: 'ignore' })
  await tour.type(tour.blocks.install)
  const options = `--alert-url ${topic} --alert-format ntfy --heartbeat-url ${recorder.url}/ping/uuid`
  const terminal = tour.typeOnTerminal(`${tour.blocks.up.replace(` ${SPARE}`, '')} ${options}`)
  await terminal.answer(/Go ahead\? \[y\/N\]/, 'y\n')
  const { screen } = await terminal.ended
  expect(screen).toMatch(/home is up[^]*has arrived[^]*the alert comes from three and two/)
  return {
    tour,
    recoveryKey: /# Drover recovery key[^]*AGE-SECRET-KEY-\w+/.exec(screen)?.[0] ?? '',
    pings: (): number => recorder.requests(/^GET \/ping\/uuid /).length,
    alerts: async (pattern: RegExp): Promise<readonly string[]> =>
      (await laptop.must(`curl -s '${topic}/raw?poll=1'`)).split('\n').filter((line) => pattern.test(line)),
  }
}

/** Cuts the power of the server that kubectl uses, during a watch and a loop of commands. */
const cutPower = async (tour: QuickStart, victim: string): Promise<void> => {
  const { lab, laptop, k3s } = tour
  const loop = startCommandLoop(laptop, 'kubectl get nodes')
  // The stand-in's kubectl can't watch. A real one ends when its connection is closed.
  const watch = k3s.isReal ? laptop.onTerminal('while :; do kubectl get configmaps -w -o name; done') : null
  await watch?.answer(/kube-root-ca/, '')
  await lab.host(victim).powerCut()
  const before = loop.successes().length
  await until('kubectl after the power cut', () => loop.successes().length > before + 2 || null)
  await loop.stop()
  if (watch === null) return
  await until(
    'a write',
    async () => (await laptop.sh('kubectl create configmap after-cut')).code === 0 || null,
  )
  await until('the watch', () => watch.screen().includes('after-cut') || null)
  await watch.answer(/after-cut/, '\u0003')
}

const expectThreeHealthyServers = async (tour: QuickStart, victim: string): Promise<void> => {
  await waitUntilWorking(tour)
  const nodes = (await tour.type('kubectl get nodes')).match(/^\w+(?= +Ready +control-plane)/gm)
  expect(nodes?.toSorted()).toEqual([...SERVERS.filter((name) => name !== victim), 'four'].toSorted())
}

const REPLACEMENT_PROMPT = /What replaces \w+\?/

describe.skipIf(skipOrFail() || ntfy === '')("after the quick start, the coordinator's host dies", () => {
  let cluster: Awaited<ReturnType<typeof openCluster>>
  let tour: QuickStart
  beforeAll(async () => {
    cluster = await openCluster('loss-one')
    tour = cluster.tour
    await waitUntilWorking(tour)
    const hasRelease = async () => (await tour.lab.host('two').sh('drover-coordinator --help')).code === 0
    await until("a copy of the coordinator's release", async () => (await hasRelease()) || null, WAIT)
  }, 900_000)
  afterAll(() => tour.close())

  test('a restore is refused while the coordinator answers this machine, or only the hosts', async () => {
    const restore = 'drover coordinator restore root@10.0.0.12 -y 2>&1 || echo exit $?'
    expect(await tour.type(restore)).toMatch(/answers, so it isn't restored[^]*exit 3/)
    await tour.laptop.block('ip daddr 10.0.0.11')
    expect(await tour.type(restore)).toMatch(/isn't lost: root@10\.0\.0\.12 reaches it[^]*exit 3/)
    await tour.laptop.block()
  })

  test('a coordinator that is only stopped is started again', async () => {
    await tour.lab.host('one').must('systemctl stop drover-coordinator')
    expect(await tour.type('drover coordinator restore')).toContain(
      'The coordinator is running on root@10.0.0.11',
    )
    const isWatched = async () =>
      (await tour.type('drover get hosts -o json')).match(/"online": true/g)?.length === 3
    await until('the hosts', async () => (await isWatched()) || null, WAIT)
  })

  test('kubectl keeps working, and drover status checks the servers itself', async () => {
    const { lab, laptop } = tour
    await moveForwarderTo(laptop, lab.host('one'), [lab.host('two'), lab.host('three')])
    await cutPower(tour, 'one')
    const status = await tour.type('drover status 2>&1 || echo exit $?')
    expect(status).toMatch(/The API of home is ready on 2 of 3 servers[^]*^one .* unreachable/m)
    expect(status).toMatch(
      /^ {2}drover coordinator restore\n.*\n {2}drover replace host one\n.*\n {2}drover replace host one --with root@\S+\nexit 1$/m,
    )
  })

  test('a wrong recovery key changes nothing', async () => {
    const output = await tour.type(`echo ${OTHER_KEY} | drover coordinator restore -y 2>&1 || echo exit $?`)
    expect(output).toMatch(/this recovery key opens no backup on \S+\nNothing was changed[^]*exit 1/)
    for (const name of ['two', 'three'])
      expect(await tour.lab.host(name).must('ls -A /opt')).not.toContain('coordinator')
  })

  test('the other two hosts alert, and the heartbeat stops', async () => {
    const pings = cluster.pings()
    const found = () =>
      cluster.alerts(/^\w+ can't reach the Drover coordinator.*`drover coordinator restore`/)
    await until('two alerts', async () => (await found()).length === 2 || null, WAIT)
    expect([pings > 0, cluster.pings()]).toEqual([true, pings])
  })

  test('one command restores the coordinator, and replaces the dead server', async () => {
    const terminal = tour.typeOnTerminal('drover coordinator restore')
    const pings = cluster.pings()
    await terminal.answer(/Paste the recovery key/, `${cluster.recoveryKey}\n`)
    await terminal.answer(/Restore the coordinator on \S+\? \[y\/N\]/, 'y\n')
    await terminal.answer(/back on\? \[y\/N\]/, 'y\n')
    await terminal.answer(/Server one is down/, 'y\n')
    await terminal.answer(REPLACEMENT_PROMPT, `${SPARE}\n`)
    await terminal.answer(/Approve this plan/, 'y\n')
    const { code, screen } = await terminal.ended
    process.stdout.write(screen)
    expect(code).toBe(0)
    expect(await cluster.alerts(/^Resolved: \w+ can't reach the Drover coordinator/)).toHaveLength(2)
    expect(await cluster.alerts(/^\w+ can't reach the Drover coordinator/)).toHaveLength(2)
    expect(cluster.pings()).toBeGreaterThan(pings)
    await expectThreeHealthyServers(tour, 'one')
  })

  test('the recovery key was in no argument, log or file', async () => {
    const secret = /AGE-SECRET-KEY-\w+/.exec(cluster.recoveryKey)?.[0] ?? ''
    expect(await tour.laptop.must('cat ssh-arguments')).not.toContain(secret)
    const search = `journalctl | grep -cF ${secret}; grep -rlsF ${secret} /var/lib/drover* /etc /root /tmp /run/drover`
    for (const name of ['two', 'three'])
      expect((await tour.lab.host(name).sh(`set +e; ${search}`)).stdout).toBe('0\n')
  })

  test('kubectl also uses the new server', async () => {
    const { lab, laptop } = tour
    await moveForwarderTo(laptop, lab.host('four'), [lab.host('two'), lab.host('three')])
    expect(await laptop.must('cat .config/drover/known/*/clusters/home/members.json')).not.toContain('"one"')
  })
})

describe.skipIf(skipOrFail() || ntfy === '').each([
  { victim: 'two', way: 'behind a jump host' },
  { victim: 'three', way: 'directly' },
])('after the quick start, server $victim dies while kubectl reaches it $way', ({ victim, way }) => {
  let cluster: Awaited<ReturnType<typeof openCluster>>
  let tour: QuickStart
  beforeAll(async () => {
    cluster = await openCluster(`loss-${victim}`)
    tour = cluster.tour
    const { lab, laptop } = tour
    const others = SERVERS.filter((name) => name !== victim).map((name) => lab.host(name))
    if (way === 'directly') return moveForwarderTo(laptop, lab.host(victim), others)
    await stopForwarders(laptop)
    laptop.configureSsh(`Host 10.0.0.11 10.0.0.12 10.0.0.13\n  ProxyJump ${SPARE}`)
    await laptop.block('ip daddr { 10.0.0.11-10.0.0.13 } tcp dport { 22, 6443 }')
    for (const host of others) await host.must('systemctl stop ssh')
    await laptop.must('kubectl get nodes')
    for (const host of others) await host.must('systemctl start ssh')
  }, 900_000)
  afterAll(() => tour.close())

  test('exec, logs -f, port-forward and Helm work', async (context) => {
    if (!tour.k3s.isReal) return context.skip('the stand-in runs no pods')
    const run = `kubectl run web --image docker.io/library/busybox:lab --image-pull-policy Never --overrides '{"spec":{"nodeName":"one"}}' \\
      -- sh -c 'echo page >/index.html; httpd -p 8080 -h /; while echo tick; do sleep 1; done'`
    await until('the pod', () => tour.type(run).catch(() => null))
    await tour.type('kubectl wait pod/web --for condition=Ready --timeout 3m')
    expect(await tour.type(STREAMS)).toMatch(/^hello\ntick\n(?:tick\n)+page\n$/)
    if (helm !== '') await tour.type('kubectl get configmap from-helm')
  })

  test('kubectl keeps working, and the coordinator alerts', async () => {
    await cutPower(tour, victim)
    await until(
      'the alert',
      async () => (await cluster.alerts(new RegExp(`^${victim} `))).length > 0 || null,
      WAIT,
    )
    expect(await cluster.alerts(/can't reach the Drover coordinator/)).toEqual([])
  })

  test('the command that drover status prints replaces the server', async () => {
    const printed = async () =>
      /drover replace host \w+/.exec((await tour.type('drover status')).replaceAll(/\s+/g, ' '))
    const [command] = await until('the command', printed, WAIT)
    await until(
      'the Node to fail',
      async () => (await tour.type('kubectl get nodes')).includes('NotReady') || null,
      WAIT,
    )
    const terminal = tour.typeOnTerminal(command)
    await terminal.answer(REPLACEMENT_PROMPT, `${SPARE}\n`)
    await terminal.answer(/Approve this plan/, 'y\n')
    expect(await terminal.ended).toMatchObject({ code: 0 })
    await expectThreeHealthyServers(tour, victim)
  })
})
