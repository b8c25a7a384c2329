// A web application with two replicas behind an Ingress, which commits each order to one PostgreSQL.
import { namespaceObject, POSTGRES_IMAGE, postgresWorkload } from '../drover/volume-lab.ts'

export const CLAIM = 'db/data-orders-0'
export const ORDER_PATH = '/cgi-bin/order'

const PORT = 8080
const ORDER = `#!/bin/sh
printf 'Content-Type: text/plain\\r\\n\\r\\n'
exec /tools/busybox timeout 5 psql -h orders.db.svc.cluster.local. -U postgres -qAtc "insert into orders values ($QUERY_STRING) returning n"`
const INSTALL = `cp /bin/busybox /tools; mkdir -p /tools/cgi-bin
printf '%s\\n' "$ORDER" >/tools${ORDER_PATH}; chmod +x /tools${ORDER_PATH}`

const WEB = { app: 'web' }
const CONTAINER = { imagePullPolicy: 'Never', volumeMounts: [{ name: 'tools', mountPath: '/tools' }] }

/** One image has the web server and the other has psql, so an init container brings them together. */
const WEB_POD = {
  // httpd ignores SIGTERM, so it answers for this long while Traefik stops sending it requests.
  terminationGracePeriodSeconds: 5,
  volumes: [{ name: 'tools', emptyDir: {} }],
  initContainers: [
    {
      ...CONTAINER,
      name: 'install',
      image: 'docker.io/library/busybox:lab',
      command: ['sh', '-c', INSTALL],
      env: [{ name: 'ORDER', value: ORDER }],
    },
  ],
  containers: [
    {
      ...CONTAINER,
      name: 'web',
      image: POSTGRES_IMAGE,
      command: ['/tools/busybox', 'httpd', '-f', '-p', String(PORT), '-h', '/tools'],
      readinessProbe: { tcpSocket: { port: PORT }, periodSeconds: 2, timeoutSeconds: 5 },
    },
  ],
  affinity: {
    podAntiAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [
        { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: WEB } },
      ],
    },
  },
}

const service = (namespace: string, name: string, port: number): object => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { namespace, name },
  spec: { selector: { app: name }, ports: [{ port }] },
})

const backend = { service: { name: 'web', port: { number: PORT } } }

export const APPLICATION = JSON.stringify({
  apiVersion: 'v1',
  kind: 'List',
  items: [
    namespaceObject('db'),
    postgresWorkload('db', 'orders', 'two'),
    service('db', 'orders', 5432),
    service('default', 'web', PORT),
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'web' },
      spec: {
        replicas: 2,
        selector: { matchLabels: WEB },
        template: { metadata: { labels: WEB }, spec: WEB_POD },
      },
    },
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: { name: 'web' },
      spec: { rules: [{ http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }] },
    },
  ],
})
