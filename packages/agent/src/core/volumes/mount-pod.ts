// A restore fills a CSI or NFS volume through the mount of a pod that does nothing.
import { type ClaimRef, LOAD_LABEL, partialClaimOf } from '@drover/protocol/volumes'

/** The pod of a cancelled restore frees its claim after this long. */
const MAX_SECONDS = 86_400
const RESOURCES = { cpu: '10m', memory: '16Mi' }

type Restore = { readonly claim: ClaimRef; readonly volume: string }

/**
 * Takes containerd's settings, and returns the image of the pods' sandboxes, which every host has. Another
 * runtime has no such file, but the kubelet mounts a pod's volumes even if it can't get the image.
 */
export const pauseImageIn = (settings: string | null): string =>
  /^\s*sandbox(?:_image)?\s*=\s*["'](.+)["']/m.exec(settings ?? '')?.[1] ?? 'rancher/mirrored-pause:3.10.2'

export const mountPodOf = (restore: Restore): ClaimRef => {
  const { namespace, name } = partialClaimOf(restore)
  return { namespace, name: `${name}-mount` }
}

/**
 * The host knows the pod by its emptyDir. The scheduler must place it, because a provisioner may wait for
 * that.
 */
export const buildMountPod = (
  restore: Restore & Record<'node' | 'image', string>,
  claimName: string,
): object => {
  const { volume, node, image } = restore
  const matchFields = [{ key: 'metadata.name', operator: 'In', values: [node] }]
  const container = {
    name: 'pause',
    image,
    imagePullPolicy: 'IfNotPresent',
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
