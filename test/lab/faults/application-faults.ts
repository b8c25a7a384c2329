import { type Fault, ON_SERVER } from './fault.ts'

const IMAGE = 'docker.io/library/busybox:lab'
const SLEEP = ['sh', '-c', 'trap exit TERM; sleep 1d & wait']

/** A Deployment that works, unless its container or pod is changed. */
export const deploymentOf = (name: string, container: object = {}, pod: object = {}) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name },
  spec: {
    selector: { matchLabels: { app: name } },
    strategy: { type: 'Recreate' },
    template: {
      metadata: { labels: { app: name } },
      spec: {
        containers: [{ name, image: IMAGE, command: SLEEP, ...container }],
        ...pod,
      },
    },
  },
})

const IN_APPLICATION = { ...ON_SERVER, needsRealK3s: true, limitMs: 420_000 } as const

const apply = (name: string, object: object): string =>
  `kubectl create namespace ${name} || true; echo '${JSON.stringify(object)}' | kubectl -n ${name} apply -f -`

const brokenWorkload = (
  name: string,
  { container, pod, cause, reason }: { container?: object; pod?: object; cause: string; reason: string },
): Fault => ({
  name: `workload-${name}`,
  ...IN_APPLICATION,
  inject: apply(name, deploymentOf('web', container, pod)),
  cause: new RegExp(`Deployment ${name}/web .*${cause}`),
  reasons: [reason],
  manual: apply(name, deploymentOf('web')),
})

const DATABASE_KIND = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'databases.lab.example.org' },
  spec: {
    group: 'lab.example.org',
    scope: 'Namespaced',
    names: { kind: 'Database', plural: 'databases' },
    versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
  },
}

/** Creates a Database and its only pod, as an operator would. */
const databaseRunning = (command: readonly string[]): string => {
  const database = { apiVersion: 'lab.example.org/v1', kind: 'Database' }
  const ownerReferences = [{ ...database, name: 'invoices', uid: 'OWNER', controller: true }]
  const spec = { containers: [{ name: 'server', image: IMAGE, command }], terminationGracePeriodSeconds: 1 }
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'invoices-1', ownerReferences }, spec }
  const manifest = JSON.stringify({ ...database, metadata: { name: 'invoices' } })
  // The new kind and the namespace's ServiceAccount take a moment.
  return `${apply('operator', DATABASE_KIND)}
retry() { for _ in $(seq 60); do "$@" && return; sleep 1; done; return 1; }
echo '${manifest}' >/root/database.json
retry kubectl -n operator apply -f /root/database.json
retry kubectl -n operator get serviceaccount default
owner=$(kubectl -n operator get databases.lab.example.org invoices -o jsonpath='{.metadata.uid}')
kubectl -n operator delete pod invoices-1 --ignore-not-found
echo '${JSON.stringify(pod)}' | sed "s/OWNER/$owner/" | kubectl -n operator create -f -`
}

const exportWith = (image: string): string => {
  const containers = [{ name: 'export', image, command: ['true'] }]
  const jobTemplate = { spec: { template: { spec: { restartPolicy: 'OnFailure', containers } } } }
  const spec = { schedule: '0 * * * *', concurrencyPolicy: 'Forbid', jobTemplate }
  return apply('stuck-run', { apiVersion: 'batch/v1', kind: 'CronJob', metadata: { name: 'export' }, spec })
}

/** The controller then starts the latest run at once. */
const MISS_A_RUN = `earlier=$(date -u -d '2 hours ago' +%Y-%m-%dT%H:%M:%SZ)
kubectl -n stuck-run patch cronjob export --subresource status --type merge -p '{"status":{"lastScheduleTime":"'$earlier'"}}'`

const certificateFor = (days: number): string => `cd /root
openssl req -new -newkey rsa:2048 -nodes -keyout shop.key -subj /CN=shop -addext subjectAltName=DNS:shop.example.org -out request.csr
openssl x509 -req -in request.csr -signkey shop.key -copy_extensions copy -days ${String(days)} -out shop.crt
kubectl create secret tls shop --cert shop.crt --key shop.key --dry-run=client -o yaml | kubectl apply -f -`

/** Faults of the user's applications. */
export const APPLICATION_FAULTS: readonly Fault[] = [
  brokenWorkload('crashes', {
    container: { command: ['sh', '-c', 'sleep 2; exit 3'] },
    cause: 'crashing.*code 3',
    reason: 'CrashLoopBackOff',
  }),
  brokenWorkload('image-missing', {
    container: { image: 'localhost/missing:1' },
    cause: 'image.*localhost/missing',
    reason: 'ImagePullFailing',
  }),
  brokenWorkload('out-of-memory', {
    container: {
      command: ['dd', 'if=/dev/zero', 'of=/dev/null', 'bs=200M'],
      resources: { limits: { memory: '24Mi' } },
    },
    cause: 'out of memory',
    reason: 'OOMKilled',
  }),
  brokenWorkload('too-large', {
    container: { resources: { requests: { memory: '900Gi' } } },
    cause: 'no Node fits.*Insufficient memory',
    reason: 'Unschedulable',
  }),
  brokenWorkload('volume-missing', {
    container: { volumeMounts: [{ name: 'data', mountPath: '/data' }] },
    pod: { volumes: [{ name: 'data', hostPath: { path: '/mnt/disk', type: 'Directory' } }] },
    cause: "won't mount.*/mnt/disk",
    reason: 'VolumeMountFailing',
  }),
  brokenWorkload('flapping', {
    container: {
      command: [
        'sh',
        '-c',
        'trap exit TERM; while :; do echo >/ready; sleep 10; rm /ready; sleep 50 & wait; done',
      ],
      readinessProbe: {
        exec: { command: ['sh', '-c', 'test -e /ready'] },
        periodSeconds: 2,
        failureThreshold: 1,
      },
    },
    cause: 'keeps losing its readiness',
    reason: 'PodsNotReady',
  }),
  {
    name: 'operator-pod-crashes',
    ...IN_APPLICATION,
    inject: databaseRunning(['sh', '-c', 'sleep 2; exit 4']),
    cause: /Database operator\/invoices .*crashing.*code 4/,
    reasons: ['CrashLoopBackOff'],
    manual: databaseRunning(SLEEP),
  },
  {
    name: 'cronjob-stuck',
    ...IN_APPLICATION,
    inject: `${exportWith('localhost/missing:2')}\n${MISS_A_RUN}`,
    cause: /CronJob stuck-run\/export .*stopped succeeding.*stuck.*localhost\/missing/,
    reasons: ['CronJobFailing'],
    manual: `kubectl -n stuck-run delete cronjob export --ignore-not-found\n${exportWith(IMAGE)}`,
  },
  {
    name: 'ingress-certificate-expired',
    ...IN_APPLICATION,
    inject: `${certificateFor(0)}\nkubectl create ingress shop --rule 'shop.example.org/=web:80,tls=shop'`,
    cause: /Ingress default\/shop .*shop\.example\.org expired/,
    reasons: ['CertificateNotRenewed'],
    manual: certificateFor(90),
  },
]
