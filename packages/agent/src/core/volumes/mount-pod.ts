// A restore fills a CSI or NFS volume through the mount of a pod that does nothing.
import { type ClaimRef, LOAD_LABEL, partialClaimOf } from '@drover/protocol/volumes'

/** Every k3s host has it. The kubelet mounts a pod's volumes even if it can't get the image. */
const PAUSE_IMAGE = 'rancher/mirrored-pause:3.6'
/** The pod of a cancelled restore frees its claim after this long. */
const MAX_SECONDS = 86_400
const RESOURCES = { cpu: '10m', memory: '16Mi' }

type Restore = { readonly claim: ClaimRef; readonly volume: string }

export const mountPodOf = (restore: Restore): ClaimRef => {
  const { namespace, name } = partialClaimOf(restore)
  return { namespace, name: `${name}-mount` }
}

/**
 * The host knows the pod by its emptyDir. The scheduler must place it, because a provisioner may wait for
 * that.
 */
export const buildMountPod = (restore: Restore & { readonly node: string }, claimName: string): object => {
  const { volume, node } = restore
  const matchFields = [{ key: 'metadata.name', operator: 'In', values: [node] }]
  const container = {
    name: 'pause',
    image: PAUSE_IMAGE,
    resources: { requests: RESOURCES, limits: RESOURCES },
    volumeMounts: [
      { name: 'data', mountPath: '/data' },
      { name: volume, mountPath: '/marker' },
    ],
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
  }
  return {
    metadata: { name: mountPodOf(restore).name, labels: { [LOAD_LABEL]: volume } },
    spec: {
      affinity: {
        nodeAffinity: {
          requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchFields }] },
        },
      },
      tolerations: [{ operator: 'Exists' }],
      activeDeadlineSeconds: MAX_SECONDS,
      automountServiceAccountToken: false,
      securityContext: { runAsNonRoot: true, runAsUser: 65_535, seccompProfile: { type: 'RuntimeDefault' } },
      containers: [container],
      volumes: [
        { name: 'data', persistentVolumeClaim: { claimName } },
        { name: volume, emptyDir: { medium: 'Memory' } },
      ],
    },
  }
}
