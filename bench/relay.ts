import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { labShopTemplate, openShops, type Shops } from '../test/lab/drover/shops.ts'
import type { Host } from '../test/lab/host.ts'
import { k3sLabelOf, rowsWithoutLab } from './on-site.ts'
import { readProcessMemory, stopProcess } from './process-stats.ts'
import { type BenchRow, formatMegabytes, median } from './row.ts'

const HOLD_STREAMS = fileURLToPath(new URL('relay/hold-streams.ts', import.meta.url))
/** Long enough for every buffer to fill, and for the coordinator to miss a host's heartbeats. */
const HOLD_MS = 70_000
const SENDER_PORT = 2200
/** It sends without end on its first `argv[1]` connections, and nothing on the others. */
const SENDER = `let left = Number(process.argv[1]); require("node:net").createServer((socket) => {
  socket.on("error", () => {}).resume(); if (left-- > 0) require("node:fs").createReadStream("/dev/zero").pipe(socket)
}).listen(${String(SENDER_PORT)})`

const allowSsh = (box: Host, port: number): Promise<void> =>
  box.writeFile(
    '/etc/drover/policy.json',
    JSON.stringify({ version: 1, relay: { ssh: true, ssh_port: port } }),
  )

const enrolBox = async ({ site, addBox }: Shops, name: string): Promise<Host> => {
  const box = await addBox(1, { name })
  await site.join(box, '--label', 'role=shop', '--label', 'shop=1')
  await site.inventory(name)
  return box
}

/** Runs two commands in turn, and returns the median time of each in ms. */
const compare = async ({ laptop }: Shops, samples: number, commands: readonly [string, string]) => {
  const timed = commands.map(
    (line) => `a=$(date +%s%N); ${line} >/dev/null; echo $((($(date +%s%N) - a) / 1000))`,
  )
  const output = await laptop.must(`for i in $(seq ${String(samples)}); do ${timed.join('; ')}; done`)
  const times = output.trim().split('\n').map(Number)
  const medianOf = (side: number): number => median(times.filter((_, at) => at % 2 === side)) / 1000
  return { relayed: medianOf(0), plain: medianOf(1) }
}

/** The plain kubeconfig uses a port that the router forwards, which the forwarder doesn't know. */
const measureKubectl = async (shops: Shops, box: Host): Promise<BenchRow> => {
  const { laptop, site, nft } = shops
  await laptop.must(`printf key | drover secret set payment-key --template shops
    drover approve host ${box.name}; drover apply -f ${site.spec('shops', labShopTemplate())} --yes --wait
    drover kubeconfig shop-1 --merge; drover kubeconfig shop-1 --to plain.yaml; kubectl get nodes`)
  await nft(`add chain ip shops ports { type nat hook prerouting priority dstnat; }
    add rule ip shops ports ip daddr 10.0.0.101 tcp dport 6443 dnat to ${box.address}
    insert rule ip shops forward ct status dnat accept`)
  await laptop.must("sed -i 's|server: .*|server: https://10.0.0.101:6443|' plain.yaml")
  const direct = 'KUBECONFIG=plain.yaml kubectl --tls-server-name kubernetes get nodes'
  const { relayed, plain } = await compare(shops, 31, ['kubectl get nodes', direct])
  return {
    name: `kubectl get nodes through the relay: time added to ${plain.toFixed(0)} ms`,
    value: `${(relayed - plain).toFixed(0)} ms`,
    limit: '100 ms',
    ratio: (relayed / plain).toFixed(2),
  }
}

const measureCopy = async (shops: Shops, box: Host): Promise<BenchRow> => {
  const { laptop, site, nft } = shops
  const jump = await site.lab.addHost({ name: 'jump' })
  await Promise.all([laptop.trust(jump), allowSsh(box, 22)])
  await nft(`insert rule ip shops forward ip saddr ${jump.address} accept`)
  await laptop.must('head -c 500000000 /dev/urandom >large')
  const { relayed, plain } = await compare(shops, 3, [
    `ssh root@${box.name}.drover 'cat >/dev/null' <large`,
    `ssh -J root@${jump.address} root@${box.address} 'cat >/dev/null' <large`,
  ])
  return {
    name: `500 MB through the relay; ${(plain / 1000).toFixed(1)} s with ssh -J`,
    value: `${(relayed / 1000).toFixed(1)} s`,
    limit: '1.5 times',
    ratio: (relayed / plain).toFixed(2),
  }
}

const measureStreams = async (
  { site, laptop }: Shops,
  boxes: readonly Host[],
  stalled: 1 | 200,
): Promise<BenchRow> => {
  for (const [at, box] of boxes.entries()) {
    const sending = stalled === 1 && at > 0 ? 0 : stalled
    await allowSsh(box, SENDER_PORT)
    await box.must(`systemctl stop sender || true
      systemd-run --quiet --collect --unit sender /opt/drover/current/node -e '${SENDER}' ${String(sending)}
      until ss -tlnH 'sport = :${String(SENDER_PORT)}' | grep -q .; do sleep 0.05; done`)
  }
  const pid = Number(
    /pid=(\d+)/.exec((await site.lab.admin.exec(['ss', '-tlnpH', 'sport = :8443'])).stdout)?.[1],
  )
  const before = readProcessMemory(pid).resident
  const profile = `${laptop.home}/.config/drover/profile.json`
  const argv = [
    process.execPath,
    HOLD_STREAMS,
    profile,
    String(200 / boxes.length),
    ...boxes.map(({ name }) => name),
  ]
  const holder = site.lab.spawnAdmin(argv, { stdio: ['ignore', 'pipe', 'inherit'] })
  await once(holder.stdout ?? holder, 'readable')
  let peak = before
  for (let waited = 0; waited < HOLD_MS; waited += 1000) {
    peak = Math.max(peak, readProcessMemory(pid).resident)
    await delay(1000)
  }
  const count = `ss -tnH state established 'sport = :${String(SENDER_PORT)}' | wc -l`
  const open = (await Promise.all(boxes.map((box) => box.must(count)))).reduce(
    (sum, one) => sum + Number(one),
    0,
  )
  const offline = (await site.must(['get', 'hosts'])).match(/unreachable|offline/g)?.length ?? 0
  await stopProcess(holder)
  return {
    name: `coordinator's extra memory: ${String(open)} streams, ${String(stalled)} stalled, ${String(offline)} hosts offline`,
    value: formatMegabytes(peak - before),
    ...(stalled === 1 ? { limit: '100 MB' } : {}),
  }
}

/** Compares the relay with a forwarded port and with a jump host, and fills it with streams. */
export const measureRelay = async (): Promise<readonly BenchRow[]> => {
  const skipped = rowsWithoutLab('the relay')
  if (skipped !== null) return skipped
  const shops = await openShops('bench-relay')
  try {
    const box = await enrolBox(shops, 'box-1')
    const rows = [await measureKubectl(shops, box), await measureCopy(shops, box)]
    const boxes = [
      box,
      ...(await Promise.all(['box-2', 'box-3', 'box-4'].map((name) => enrolBox(shops, name)))),
    ]
    rows.push(await measureStreams(shops, boxes, 1), await measureStreams(shops, boxes, 200))
    return rows.map((row) => ({ ...row, k3s: k3sLabelOf(shops.site) }))
  } finally {
    await shops.site.close()
  }
}
