import { type Fault, ON_SERVER } from './fault.ts'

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
        containers: [{ name, image: 'docker.io/library/busybox:lab', command: SLEEP, ...container }],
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
    container: { command: ['tail', '/dev/zero'], resources: { limits: { memory: '24Mi' } } },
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
  {
    name: 'ingress-certificate-expired',
    ...IN_APPLICATION,
    inject: `${certificateFor(0)}\nkubectl create ingress shop --rule 'shop.example.org/=web:80,tls=shop'`,
    cause: /Ingress default\/shop .*shop\.example\.org expired/,
    reasons: ['CertificateNotRenewed'],
    manual: certificateFor(90),
  },
]
