import { createRemedy } from '../remedy.ts'
import { type Catalog, fix, NO_ACTION, orElse } from './definition.ts'

/** Messages about replacing certificates, tokens and keys. */
export const ROTATION_MESSAGES = {
  'why.config.held': 'cluster {cluster} has new tokens or keys; {host} uses them from its next start',
  'why.k3s.rotate.ca':
    'the old CA signs the new one, so hosts that have either of them trust each other until all have restarted',
  'why.k3s.rotate.encryption-keys': 'every server needs the new key before any server uses it',
  'why.k3s.rotate.server-token': 'the datastore needs the new token before any server starts with it',
  'why.renew': 'k3s on {host} makes new certificates when it restarts',
  'why.renew.server':
    'k3s on {host} makes new certificates when it restarts; the API is unavailable meanwhile',
  'why.renew.member':
    'k3s on {host} makes new certificates when it restarts; the other servers carry on meanwhile',
  'rotation.certificates': 'the certificates',
  'rotation.ca': 'the certificate authority',
  'rotation.server-token': 'the server token',
  'rotation.agent-token': 'the agent token',
  'rotation.encryption-keys': 'the encryption keys',
  'why.snapshot.rotate': 'this snapshot lets you recover the data as it was before Drover replaced {what}',
  'finding.rotate-unencrypted': {
    text: "cluster {cluster} doesn't encrypt its Secrets, so it has no encryption keys",
    fix: 'nothing to do: k3s only encrypts Secrets if secrets-encryption was true when the cluster was created',
  },
  'finding.rotate-secretbox': {
    text: 'cluster {cluster} encrypts its Secrets with secretbox; Drover replaces only the keys of aescbc',
    fix: 'run k3s secrets-encrypt rotate-keys on a server, then restart k3s on one server after the other',
  },
  'finding.rotate-away': {
    text: "{what} of {cluster} can't be replaced while a server isn't up and connected: {hosts}",
    fix: 'bring it back first',
    ...orElse`; if it's permanently lost, run ${createRemedy('replace host', '{without}')}`,
  },
  'finding.rotate-changing': {
    text: "{what} of {cluster} can't be replaced while something else is changing on its hosts: {hosts}",
    ...fix`finish that with ${createRemedy('apply', '{cluster}', '--wait')}, then try again`,
  },
  'finding.rotate-hostless': {
    text: "{what} of {cluster} can't be replaced: k3s would wait for servers whose Nodes it still has, but which belong to no host of the cluster: {nodes}",
    fix: 'if their machines are permanently lost, run kubectl delete node {nodes}, then try again',
  },

  // Why a host's certificates can't be renewed automatically.
  'renewal.failed': 'the restart of k3s on {host} failed: {message}',
  'renewal.not-running': "k3s isn't running on {host}",
  'renewal.other-change':
    'a restart of k3s on {host} would also apply another change: review it with drover apply {cluster}',
  'renewal.no-api': "the API is down, so k3s on {host} couldn't get new ones",
  'renewal.vote-needed': "etcd needs the vote of {host} while a server isn't up and connected: {hosts}",

  // Certificates that expire or are outdated.
  'finding.old-issuer': {
    text: "port 6443 still shows a certificate that the current CA of cluster {cluster} hasn't signed, on {hosts}",
    ...fix`run ${createRemedy('rotate', 'certificates', '{cluster}')}`,
    condition: {
      type: 'CertificatesValid',
      reason: 'CertificateOfOldCA',
      hasCommand: true,
    },
  },
  'finding.certificates-end': {
    text: 'certificates of k3s on {host} expire on {date} (hosts with less than 90 days left: {count}); k3s renews them only when it restarts',
    ...fix`run ${createRemedy('rotate', 'certificates', '{cluster}')}; drover get certificates shows which hosts need it`,
    condition: {
      type: 'CertificatesValid',
      reason: 'CertificateExpiring',
      hasCommand: true,
    },
  },
  'finding.certificates-expired': {
    text: 'a certificate of k3s on {host} in {cluster} expired on {date}; k3s renews it only when it restarts',
    ...fix`run ${createRemedy('rotate', 'certificates', '{cluster}')}`,
    condition: {
      type: 'CertificatesValid',
      reason: 'CertificateExpired',
      hasCommand: true,
    },
  },
  'finding.certificates-renewed': {
    text: 'certificates of k3s on {host} expire on {date} (hosts with less than 90 days left: {count}); Drover renews them the next time the upgrade window is open ({window}, {timeZone}), or else when 30 days are left',
    fix: NO_ACTION,
  },
  'finding.renewal-planned': {
    text: 'certificates of k3s on {host} expire on {date} (hosts with less than 90 days left: {count}); Drover renews them when 30 days are left',
    fix: NO_ACTION,
  },
  'finding.renewal-blocked': {
    text: "certificates of k3s on {host} expire on {date} (hosts with less than 90 days left: {count}), and Drover can't renew those of cluster {cluster} automatically: {why}",
    ...fix`fix that, and Drover tries again; or renew them now: ${createRemedy('rotate', 'certificates', '{cluster}')}`,
    condition: { type: 'CertificatesValid', reason: 'CertificateExpiring' },
  },
  'finding.ca-ends': {
    text: "a CA of cluster {cluster} expires on {date}; k3s doesn't renew it, and without it no host can connect",
    ...fix`run ${createRemedy('rotate', 'ca', '{cluster}')}`,
    condition: { type: 'CertificatesValid', reason: 'CAExpiring', hasCommand: true },
  },
} satisfies Catalog
