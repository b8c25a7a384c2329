import type { ErrorEntry } from './entry.ts'

/** Firewall, kubeconfig and relay errors. */
export const ACCESS_ERRORS = {
  'firewall.backend': {
    status: 409,
    retryable: false,
    cause: "Drover can't use nftables on this host.",
    remedy: 'Install the nftables package (nft 1.0 or newer, with JSON), or set firewall: false in the spec.',
  },
  'firewall.other-in-charge': {
    status: 409,
    retryable: false,
    cause: "Another firewall on the host decides what comes in, and Drover doesn't override it.",
    remedy:
      'Turn that one off (`ufw disable`, `systemctl disable --now firewalld`, or remove the rule named from its file), or set firewall: false in the spec.',
  },
  'firewall.cuts-off': {
    status: 409,
    retryable: false,
    cause: 'The rules would block an SSH session that is open now, or a port that must stay reachable.',
    remedy: 'Add the address that the message names to firewall.admins in the spec, or end that session.',
  },
  'firewall.not-staged': {
    status: 409,
    retryable: true,
    cause: 'These rules are no longer being tested: their time was up, and the host rolled back.',
    remedy:
      "Nothing to do: they are tried again. If this keeps happening, the tests can't reach the host in time.",
  },
  'firewall.other-members': {
    status: 409,
    retryable: true,
    cause: 'The order has no list of members, or not the one that was approved.',
    remedy:
      'Nothing to do: it is sent again. If this keeps happening, the coordinator and the Drover agent have different versions.',
  },
  'firewall.other-rules': {
    status: 409,
    retryable: true,
    cause: "The active rules aren't the ones that the order names.",
    remedy: 'Nothing to do: the next plan starts from the active rules.',
  },
  'kubeconfig.unsafe': {
    status: 500,
    retryable: false,
    cause: "The kubeconfig on the host doesn't look as expected.",
    remedy: 'Check /etc/rancher/k3s/k3s.yaml on the server.',
  },

  // Personal kubeconfigs.
  'kubeconfig.unavailable': {
    status: 409,
    retryable: true,
    cause: 'No server of the cluster could sign the certificate.',
    remedy: 'See the cluster with `drover status`, then try again.',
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

  // The relay.
  'relay.off': {
    status: 409,
    retryable: false,
    cause: "The cluster's spec doesn't allow the relay.",
    remedy: 'Add `relay: true` to its spec or template, and apply that.',
  },
  'relay.denied': {
    status: 409,
    retryable: false,
    cause: "The host's local policy doesn't allow this stream.",
    remedy:
      'Ask whoever runs the host to change the file that the message names. For ssh, /etc/drover/policy.json needs {"version": 1, "relay": {"ssh": true}}.',
  },
  'relay.limit': {
    status: 409,
    retryable: true,
    cause: 'The token, the host or the coordinator has as many open streams as it may.',
    remedy: 'Close some kubectl or ssh connections, then try again.',
  },
  'relay.unreachable': {
    status: 502,
    retryable: true,
    cause: "The host couldn't connect the stream.",
    remedy: 'Check that k3s or sshd runs there, and listens on 127.0.0.1: `drover logs NAME`.',
  },
} as const satisfies Record<string, ErrorEntry>
