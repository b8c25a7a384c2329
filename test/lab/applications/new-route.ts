// A new Service and Ingress take effect only where kube-proxy, CoreDNS and Traefik still follow the API.
import { randomUUID } from 'node:crypto'
import { runCommand } from '../command.ts'
import type { Laptop } from '../drover/laptop.ts'
import type { Host } from '../host.ts'
import type { Lab } from '../lab.ts'
import { type Request, sendRequests } from './client.ts'
import { type Entrance, REQUESTS_PER_HOST } from './entrances.ts'
import { afterGrace } from './grace.ts'

const LOOK_UP = `const [server, name] = process.argv.slice(1)
const resolver = new dns.promises.Resolver({ timeout: 3000, tries: 1 })
resolver.setServers([server])
resolver.resolve4(name).then(([address]) => console.log(address), (error) => console.log(error.code))`

const DNS_PODS = `kubectl get pods -n kube-system -l k8s-app=kube-dns --field-selector status.phase=Running \\
  -o 'jsonpath={range .items[*]}{.spec.nodeName},{.status.podIP},{.metadata.deletionTimestamp} {end}'`

type Route = { readonly name: string; readonly clusterIp: string }
type Surroundings = { readonly lab: Lab; readonly laptop: Laptop; readonly entrances: readonly Entrance[] }

const lookUp = async (host: Host, server: string, name: string): Promise<string> => {
  const inNetwork = ['nsenter', `--net=/proc/${String(host.leader())}/ns/net`]
  return (await runCommand([...inNetwork, process.execPath, '-e', LOOK_UP, server, name])).stdout.trim()
}

const findDnsProblems = async ({ laptop, entrances }: Surroundings, { name, clusterIp }: Route) => {
  const listed = (await laptop.sh(DNS_PODS)).stdout.split(' ').map((pod) => pod.split(','))
  const pods = entrances.flatMap(({ host }) =>
    listed
      .filter(([node, , deletedAt]) => node === host.name && deletedAt === '')
      .map(([, ip = '']) => ({ host, ip })),
  )
  if (pods.length === 0) return ['no CoreDNS pod runs']
  const problems = pods.map(async ({ host, ip }) => {
    const answer = await lookUp(host, ip, `${name}.notes.svc.cluster.local`)
    return answer === clusterIp ? [] : [`CoreDNS on ${host.name} answers ${answer} for a new Service`]
  })
  return (await Promise.all(problems)).flat()
}

const findHttpProblems = async ({ lab, entrances }: Surroundings, { name, clusterIp }: Route) => {
  const requestsTo = (address: string): readonly Request[] =>
    Array.from({ length: REQUESTS_PER_HOST }, () => ({
      address,
      site: `${name}.example.test`,
      path: '/healthz',
    }))
  const describe = (what: string, statuses: readonly string[]): readonly string[] =>
    [...new Set(statuses)].filter((status) => status !== '200').map((status) => `${what} answers ${status}`)
  const problems = entrances.map(async ({ host, address }) => [
    ...describe(`a new Service on ${host.name}`, await sendRequests(host, requestsTo(clusterIp))),
    ...describe(`a new Ingress on ${host.name}`, await sendRequests(lab.admin, requestsTo(address))),
  ])
  return (await Promise.all(problems)).flat()
}

/** Adds a Service and an Ingress for the pod of `notes`, and says where they don't take effect. */
export const tryNewRoute = async (surroundings: Surroundings): Promise<readonly string[]> => {
  const { sh } = surroundings.laptop
  const name = `new-${randomUUID().slice(0, 8)}`
  const { code, stdout, stderr } = await sh(`
    kubectl expose -n notes deployment notes --name ${name} --port 80 --target-port 8080 -o 'jsonpath={.spec.clusterIP}'
    kubectl create -n notes ingress ${name} --rule '${name}.example.test/*=${name}:80' >/dev/null`)
  if (code !== 0) return [`a new Service and Ingress can't be created: ${stderr.trim()}`]
  const route = { name, clusterIp: stdout.trim() }
  const problems = await afterGrace(async () =>
    (await Promise.all([findHttpProblems(surroundings, route), findDnsProblems(surroundings, route)])).flat(),
  )
  await sh(`kubectl delete -n notes service,ingress ${name}`)
  return problems
}
