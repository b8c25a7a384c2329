// Only the names and dates of a certificate are kept. The schemas drop its key as each page is read.
import { X509Certificate } from 'node:crypto'
import type { ApplicationProblem } from '@drover/protocol/health'
import * as z from 'zod'
import { describeExpiry, isRenewalOverdue, type Validity } from '../../core/applications/certificates.ts'
import { SETTLE_MS } from '../../core/applications/outages.ts'
import { ConditionsSchema, MetadataSchema } from '../../core/kubernetes/workload.ts'
import type { KubeApi } from '../kube-api.ts'
import { readItems } from './lists.ts'
import { createFirstSightings, type Watcher } from './watcher.ts'

type Certificate = Validity & { readonly names: readonly string[]; readonly manager: string | undefined }

/** An Ingress names its certificates. Traefik serves those of a TLSStore wherever no route names one. */
const SOURCES = [
  { kind: 'Ingress', path: '/apis/networking.k8s.io/v1/ingresses' },
  { kind: 'TLSStore', path: '/apis/traefik.io/v1alpha1/tlsstores' },
  { kind: 'TLSStore', path: '/apis/traefik.containo.us/v1alpha1/tlsstores' },
] as const

/** Traefik then gets the certificate itself, and many charts name a Secret all the same. */
const RESOLVER_ANNOTATION = 'traefik.ingress.kubernetes.io/router.tls.certresolver'

const SourceSchema = z.lazy(() => {
  const use = z.object({ secretName: z.string().optional() })
  const uses = z.array(use).default([])
  const specSchema = z.object({ tls: uses, certificates: uses, defaultCertificate: use.default({}) })
  return z
    .object({ metadata: MetadataSchema, spec: specSchema.prefault({}) })
    .transform(({ metadata: { namespace, name, annotations }, spec }) =>
      [...spec.tls, ...spec.certificates, spec.defaultCertificate].flatMap(({ secretName: secret = '' }) =>
        /^[\w.-]{1,253}$/.test(secret)
          ? {
              namespace,
              name,
              secret,
              key: `${namespace}/${secret}`,
              isOptional: RESOLVER_ANNOTATION in annotations,
            }
          : [],
      ),
    )
})
type Use = z.infer<typeof SourceSchema>[number] & { readonly kind: string }

const SecretSchema = z.lazy(() =>
  z
    .object({ metadata: MetadataSchema, data: z.object({ 'tls.crt': z.string().default('') }).prefault({}) })
    .transform(({ metadata: { namespace, name, annotations }, data }) => ({
      key: `${namespace}/${name}`,
      chain: data['tls.crt'],
      manager: annotations['cert-manager.io/certificate-name'],
    })),
)
type Secret = z.infer<typeof SecretSchema>

const ManagerSchema = z.lazy(() =>
  z.object({
    status: z.object({ renewalTime: z.string().optional(), conditions: ConditionsSchema }).prefault({}),
  }),
)

const parseCertificate = ({ chain, manager }: Secret): Certificate | null => {
  try {
    const { validFrom, validTo, subjectAltName = '' } = new X509Certificate(Buffer.from(chain, 'base64'))
    const names = [...subjectAltName.matchAll(/DNS:([\w*.-]+)/g)].map(([, name = '']) => name)
    return { from: Date.parse(validFrom), to: Date.parse(validTo), names, manager }
  } catch {
    return null
  }
}

const readManagerStatus = async (
  api: KubeApi,
  namespace: string,
  name = '',
): Promise<Partial<z.infer<typeof ManagerSchema>['status']>> => {
  if (name === '') return {}
  const path = `/apis/cert-manager.io/v1/namespaces/${namespace}/certificates/${encodeURIComponent(name)}`
  return (await api.get(path, ManagerSchema).catch(() => null))?.status ?? {}
}

/** Returns why a certificate is a problem, or null. */
const explainOverdue = async (
  api: KubeApi,
  namespace: string,
  certificate: Certificate,
): Promise<string | null> => {
  const now = Date.now()
  const { manager, names } = certificate
  if (!isRenewalOverdue(certificate, { now })) return null
  const { renewalTime, conditions = [] } = await readManagerStatus(api, namespace, manager)
  const renewsAt = Date.parse(renewalTime ?? '') || undefined
  if (!isRenewalOverdue(certificate, { now, renewsAt })) return null
  const issuing = conditions.find(({ type }) => type === 'Issuing')?.message
  return `${describeExpiry(names, certificate, now)}${issuing ? `; cert-manager says: ${issuing}` : ''}`
}

/** Watches the certificates that the ingress serves. A Secret that several objects share is reported once. */
export const createCertificateWatcher = (): Watcher => {
  const sight = createFirstSightings()
  return async ({ api, now }): Promise<readonly ApplicationProblem[]> => {
    const uses: Use[] = []
    for (const { kind, path: source } of SOURCES)
      for (const use of (await readItems(api, source, SourceSchema)).flat()) uses.push({ ...use, kind })
    const path = '/api/v1/secrets?fieldSelector=type%3Dkubernetes.io%2Ftls'
    const secrets = uses.length === 0 ? [] : await readItems(api, path, SecretSchema)
    const byKey = new Map(secrets.map((secret) => [secret.key, secret]))
    const unique = [...new Map(uses.toReversed().map((use) => [use.key, use])).values()]
    // A Secret of another type works too.
    for (const { namespace, secret } of unique.filter(({ key }) => !byKey.has(key))) {
      const found = await api.get(`/api/v1/namespaces/${namespace}/secrets/${secret}`, SecretSchema)
      if (found !== null) byKey.set(found.key, found)
    }
    const faults: (Use & Pick<ApplicationProblem, 'reason' | 'evidence'>)[] = []
    for (const use of unique) {
      const secret = byKey.get(use.key)
      const certificate = secret && parseCertificate(secret)
      if (certificate) {
        const evidence = await explainOverdue(api, use.namespace, certificate)
        if (evidence !== null) faults.push({ ...use, reason: 'CertificateNotRenewed', evidence })
      } else if (!use.isOptional) {
        const evidence = `its Secret ${use.secret} ${secret === undefined ? "doesn't exist" : 'has no certificate'}`
        faults.push({ ...use, reason: 'CertificateMissing', evidence })
      }
    }
    const sightingOf = sight(
      faults.map(({ key }) => key),
      now,
    )
    return faults.map(({ kind, namespace, name, secret, key, reason, evidence }) => ({
      kind,
      namespace,
      name,
      object: secret,
      reason,
      since: sightingOf(key).since,
      // A new certificate takes a while to be issued.
      isLasting: reason !== 'CertificateMissing' || now - sightingOf(key).at >= SETTLE_MS,
      evidence,
    }))
  }
}
