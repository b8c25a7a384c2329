import type { Catalog, FindingDefinition } from './definition.ts'

const DESCRIBE_POD = 'kubectl -n {namespace} describe pod {object}'
const LONGHORN_VOLUME = 'kubectl get replicas.longhorn.io -A -l longhornvolume={object}'

const workloadDown = (reason: string, why: string, fix: string): FindingDefinition => ({
  text: `{subject} in {cluster} is down${why}`,
  fix,
  condition: { type: 'WorkloadsAvailable', reason },
})

/** Messages about the health of the user's workloads, volumes and certificates. */
export const APPLICATION_MESSAGES = {
  'finding.workload-crashes': workloadDown(
    'CrashLoopBackOff',
    ', because it keeps crashing (CrashLoopBackOff): {evidence}',
    'see why with kubectl -n {namespace} logs {object} -c {container}',
  ),
  'finding.workload-out-of-memory': workloadDown(
    'OOMKilled',
    ', because it runs out of memory (OOMKilled): {evidence}',
    `raise its memory limit, or free memory on its host; to see the limit, run ${DESCRIBE_POD}`,
  ),
  'finding.workload-image': workloadDown(
    'ImagePullFailing',
    ", because its image can't be pulled: {evidence}",
    `correct the image's name, or its access to the registry; for the whole error, run ${DESCRIBE_POD}`,
  ),
  'finding.workload-unschedulable': workloadDown(
    'Unschedulable',
    ', because no Node fits its pod: {evidence}',
    `change its requests, selectors or tolerations, or add a Node; to see them, run ${DESCRIBE_POD}`,
  ),
  'finding.workload-port': workloadDown(
    'HostPortTaken',
    ', because another pod has its {evidence} on each Node that fits',
    'choose another port, or use an Ingress; a LoadBalancer Service takes its ports on every Node, so to find it, run kubectl get services -A',
  ),
  'finding.workload-volume': workloadDown(
    'VolumeMountFailing',
    ", because a volume won't mount: {evidence}",
    `create or repair what the volume refers to; to see its volumes, run ${DESCRIBE_POD}`,
  ),
  'finding.workload-container': workloadDown(
    'ContainerNotCreated',
    ", because its container can't be created: {evidence}",
    `correct its settings; to see them, run ${DESCRIBE_POD}`,
  ),
  'finding.workload-no-pods': workloadDown(
    'PodsNotCreated',
    ', because it has no pod: {evidence}',
    'see why with kubectl -n {namespace} describe {kind} {name}',
  ),
  'finding.workload-not-ready': workloadDown(
    'PodsNotReady',
    ', because none of its pods is ready: {evidence}',
    'see why with kubectl -n {namespace} events --types Warning',
  ),
  'finding.workload-ended': workloadDown(
    'PodsEnded',
    ', because its pods have ended and nothing has replaced them: {evidence}',
    `delete those pods, so that an operator creates new ones; to see why they ended, run ${DESCRIBE_POD}`,
  ),
  'finding.workload-few-pods': {
    text: '{subject} in {cluster} has fewer than half of its pods ready: {evidence}',
    fix: 'see why with kubectl -n {namespace} events --types Warning',
    condition: { type: 'WorkloadsAvailable', reason: 'TooFewPodsReady' },
  },
  'finding.container-killed': {
    text: 'the container {container} of {subject} in {cluster} keeps being killed: {evidence}',
    fix: `raise its memory limit, or correct its liveness probe; to see both, run ${DESCRIBE_POD}`,
    condition: { type: 'WorkloadsAvailable', reason: 'ContainerKilled' },
  },
  'finding.cronjob-failing': {
    text: '{subject} in {cluster} has stopped succeeding: {evidence}',
    fix: 'correct it and delete any stuck Job, and its next success ends this; to see its Jobs, run kubectl -n {namespace} describe cronjob {name}',
    condition: { type: 'WorkloadsAvailable', reason: 'CronJobFailing' },
  },
  'finding.volume-faulted': {
    text: 'the Longhorn volume {namespace}/{name} in {cluster} is faulted: none of its replicas is healthy',
    fix: `bring back a host that has a replica, or restore its backup; to list its replicas, run ${LONGHORN_VOLUME}`,
    condition: { type: 'VolumesHealthy', reason: 'VolumeFaulted' },
  },
  'finding.volume-degraded': {
    text: 'the Longhorn volume {namespace}/{name} in {cluster} stays degraded: {evidence}',
    fix: `give Longhorn a Node and room for each replica, or wait for the rebuild; to list its replicas, run ${LONGHORN_VOLUME}`,
    condition: { type: 'VolumesHealthy', reason: 'VolumeDegraded' },
  },
  'finding.ingress-certificate-missing': {
    text: '{subject} in {cluster} lacks its certificate: {evidence}',
    fix: 'create the Secret, or repair what issues it; for its errors, run kubectl -n {namespace} events --types Warning',
    condition: { type: 'IngressCertificatesValid', reason: 'CertificateMissing' },
  },
  'finding.ingress-certificate': {
    text: 'the certificate of {subject} in {cluster} should have been renewed: {evidence}',
    fix: 'renew it, or repair what renews it; to see what manages it, run kubectl -n {namespace} describe secret {object}',
    condition: { type: 'IngressCertificatesValid', reason: 'CertificateNotRenewed' },
  },
  'finding.workloads-unready': {
    text: 'no pod is ready in {workloads}; if that outlasts five minutes and the start time that its probes declare, it counts as a fault',
    fix: 'unless a rollout is under way, find the cause with kubectl get pods -A',
    isAdvice: true,
  },
  'finding.application-problems-omitted': {
    text: '{cluster} has more problems with its applications than are listed here',
    fix: 'to list them, run drover get workloads {cluster}',
    isAdvice: true,
  },
} satisfies Catalog
