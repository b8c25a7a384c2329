import type { ErrorEntry } from './entry.ts'

/** Errors of personal kubeconfigs. */
export const KUBECONFIG_ERRORS = {
  'kubeconfig.unavailable': {
    status: 409,
    retryable: true,
    cause: 'No server of the cluster could sign the certificate.',
    remedy: 'See the cluster with `drover status`, then try again.',
  },
  'kubeconfig.old-agent': {
    status: 409,
    retryable: false,
    cause: 'Personal kubeconfigs need version 0.6.0 or later of the Drover agent on a server.',
    remedy: 'Run `drover join-command`, then run the command that it prints on a server; k3s keeps running.',
  },
  'kubeconfig.denied': {
    status: 409,
    retryable: false,
    cause: "The server's local policy forbids personal kubeconfigs.",
    remedy: 'Ask whoever runs the server to change the file that the message names.',
  },
  'kubeconfig.pending': {
    status: 409,
    retryable: true,
    cause: 'The revocation is stored, but no server has removed the binding yet.',
    remedy: 'Drover keeps trying. To see when it is done: `drover kubeconfig CLUSTER --list`.',
  },
} as const satisfies Record<string, ErrorEntry>
