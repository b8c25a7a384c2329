import * as z from 'zod'
import { K3S_LAYOUT } from '../../k3s/paths.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { FOLDER_LINKS, k3sFoldersShape, KUBELET_FOLDER, MOUNT_DROP_INS } from '../../k3s/folders.ts'

/** Prepares a host for another `data-dir` or kubelet `root-dir`. */
export const foldersLinkStep = defineStep({
  kind: 'folders.link',
  summary:
    'Checks and creates the data folders of k3s and the kubelet, links /var/lib/rancher/k3s to the first, and makes k3s wait for their mounts. A folder that is in the way is renamed, not deleted.',
  params: () =>
    z.strictObject({
      ...k3sFoldersShape(),
      adopts: z.literal(true).optional().describe('a k3s that is to be adopted already uses the folders'),
    }),
  class: () => 'prepare',
  describe: ({ data = K3S_LAYOUT.data, kubelet = KUBELET_FOLDER }) =>
    createMessage('step.folders.link', { data, kubelet }),
  touches: ({ data, kubelet }) =>
    [
      ...(data === undefined ? [] : [data, K3S_LAYOUT.data, FOLDER_LINKS.data]),
      ...(kubelet === undefined ? [] : [kubelet, FOLDER_LINKS.kubelet]),
      ...((data ?? kubelet) === undefined ? [] : MOUNT_DROP_INS),
    ].map((name) => ({ what: 'file' as const, name, how: 'made' as const })),
  effect: (_view, host, { adopts: _adopts, ...folders }) => ({ hosts: { [host]: { folders } } }),
  undo: 'undoes',
  example: { data: '/srv/k3s', kubelet: '/srv/kubelet' },
})
