import type { ErrorEntry } from './entry.ts'

/** Errors that come from a host's folders and security modules. */
export const SYSTEM_ERRORS = {
  'k3s.folder': {
    status: 409,
    retryable: false,
    cause: "The folder that `data-dir` or the kubelet's `root-dir` names can't be used on this host.",
    remedy: 'Do what the message says, or name another folder, then run `drover apply -f SPEC`.',
  },
  'k3s.selinux': {
    status: 409,
    retryable: false,
    cause: "SELinux is enforcing, and the k3s binary can't get the label `container_runtime_exec_t`.",
    remedy:
      'Reinstall the packages container-selinux and k3s-selinux on the host, then run `drover retry RUN`.',
  },
} as const satisfies Record<string, ErrorEntry>
