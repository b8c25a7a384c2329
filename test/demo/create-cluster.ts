import { enrolDemoHosts } from './enrol.ts'
import { print, printTitle } from './print.ts'
import { applyExampleSpec, fetchKubeconfig, kubectl, type DemoContext } from './demo-context.ts'

/** First demo chapter: turns two fresh hosts into a cluster and queries it with kubectl. */
export const demoCreateCluster = async (stage: DemoContext): Promise<void> => {
  const {
    drover,
    k3s,
    servers: [server],
    workers: [worker],
  } = stage
  printTitle('drover artifacts import k3s: the coordinator gets the k3s binary')
  print(await drover.must(['artifacts', 'import', k3s.path, '--version', k3s.version]))
  printTitle('drover join-command: one command for each role, pasted on the hosts')
  await enrolDemoHosts(stage, [
    [server, 'server'],
    [worker, 'worker'],
  ])
  printTitle('drover get hosts -o wide')
  print(await drover.must(['get', 'hosts', '-o', 'wide']))
  printTitle('drover apply -f deploy/examples/small.yaml')
  await applyExampleSpec(stage, { file: 'small.yaml', takes: 'from two bare hosts to a cluster' })
  printTitle('drover status')
  print(await drover.must(['status']))
  printTitle('drover kubeconfig home > home.kubeconfig; kubectl --kubeconfig home.kubeconfig get nodes')
  await fetchKubeconfig(stage)
  print(await kubectl(stage, 'get', 'nodes'))
}
