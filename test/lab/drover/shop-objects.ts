// A shop behind an Ingress, which asks a second Service for its stock by DNS name.

export const SERVICE_IPS = { shop: '10.43.0.101', stock: '10.43.0.102', single: '10.43.0.103' }

const HOSTNAME = 'kubernetes.io/hostname'
const PORT = 8080

/** A static busybox's wget can crash, so nc sends the request. */
const ORDER = `#!/bin/sh
if printf 'GET / HTTP/1.0\\r\\n\\r\\n' | timeout 2 nc stock.default.svc.cluster.local. ${String(PORT)} | grep -q '200 OK'
then printf 'Content-Type: text/plain\\r\\n\\r\\nordered\\n'
else printf 'Status: 502 Bad Gateway\\r\\n\\r\\n'
fi`

const SERVE = `mkdir -p /www/cgi-bin; hostname >/www/index.html; printf '%s\\n' "$ORDER" >/www/cgi-bin/order
chmod +x /www/cgi-bin/order; exec httpd -f -p ${String(PORT)} -h /www`

const CONTAINER = {
  name: 'web',
  image: 'docker.io/library/busybox:lab',
  imagePullPolicy: 'Never',
  command: ['sh', '-c', SERVE],
  env: [{ name: 'ORDER', value: ORDER }],
  readinessProbe: { tcpSocket: { port: PORT }, periodSeconds: 2, timeoutSeconds: 5 },
}

/** One replica runs on the preferred Node, and each other one on a Node of its own. */
const affinityOf = (app: string, node: string): object => ({
  nodeAffinity: {
    preferredDuringSchedulingIgnoredDuringExecution: [
      { weight: 100, preference: { matchExpressions: [{ key: HOSTNAME, operator: 'In', values: [node] }] } },
    ],
  },
  podAntiAffinity: {
    requiredDuringSchedulingIgnoredDuringExecution: [
      { topologyKey: HOSTNAME, labelSelector: { matchLabels: { app } } },
    ],
  },
})

type Placement = { readonly replicas: number; readonly node: string }

const workload = (kind: string, app: string, placement?: Placement): object => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name: app, labels: { part: 'shop' } },
  spec: {
    ...(placement && { replicas: placement.replicas }),
    selector: { matchLabels: { app } },
    template: {
      metadata: { labels: { app } },
      spec: {
        terminationGracePeriodSeconds: 1,
        containers: [CONTAINER],
        ...(placement && { affinity: affinityOf(app, placement.node) }),
      },
    },
  },
})

const service = ([app, clusterIP]: readonly [string, string]): object => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: app },
  spec: { clusterIP, selector: { app }, ports: [{ port: PORT }] },
})

const INGRESS = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: { name: 'shop' },
  spec: {
    rules: [
      {
        http: {
          paths: [
            { path: '/', pathType: 'Prefix', backend: { service: { name: 'shop', port: { number: PORT } } } },
          ],
        },
      },
    ],
  },
}

/** Each workload has a pod on `node`. The DaemonSet `client` lends its pods' networks to the probes. */
export const shopObjects = (node: string): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'List',
    items: [
      ...Object.entries(SERVICE_IPS).map(service),
      INGRESS,
      workload('Deployment', 'shop', { replicas: 2, node }),
      workload('Deployment', 'stock', { replicas: 2, node }),
      workload('Deployment', 'single', { replicas: 1, node }),
      workload('StatefulSet', 'ledger', { replicas: 1, node }),
      workload('DaemonSet', 'client'),
    ],
  })

/** What the probes in a pod ask for, by the name of the figure. */
export const POD_TARGETS = {
  dns: 'dns://10.43.0.10/stock.default.svc.cluster.local',
  service: `http://${SERVICE_IPS.stock}:${String(PORT)}/`,
  single: `http://${SERVICE_IPS.single}:${String(PORT)}/`,
}
