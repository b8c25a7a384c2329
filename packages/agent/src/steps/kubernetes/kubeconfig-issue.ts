import { DroverError, type StepParams } from '@drover/protocol'
import { readKubeconfigId } from '@drover/protocol/kubeconfig'
import * as z from 'zod'
import {
  hasFields,
  rbacObjectsOf,
  signingRequestOf,
  type WantedObject,
} from '../../core/kubernetes/kubeconfig.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { poll } from '../../host/poll.ts'
import { readObject } from '../../host/read/kube-objects.ts'
import { readAdminKubeconfig } from './kubeconfig-read.ts'
import { changeObject } from './admin-api.ts'
import type { StepModule } from '../shared/step.ts'
import { checkExpectedClaim } from '../preconditions/claim.ts'

type Step = StepModule<'kubeconfig.issue'>
type Objects = { readonly request: WantedObject; readonly rbac: readonly WantedObject[] }

const ObjectSchema = z.looseObject({
  status: z
    .object({ certificate: z.string().optional(), conditions: z.array(z.unknown()).optional() })
    .optional(),
})
type FoundObject = z.infer<typeof ObjectSchema>

const APPROVED_CONDITION = { type: 'Approved', status: 'True', reason: 'DroverKubeconfig' }
const SIGNER_POLLING = { intervalMs: 200, retries: 75 }

const decode = (base64: string): string => Buffer.from(base64, 'base64').toString()

/**
 * Checks the certificate request's subject again, so that this step only signs for the named user, whatever
 * the coordinator sends.
 */
const objectsOf = (params: StepParams<'kubeconfig.issue'>): Objects => {
  const id = readKubeconfigId(params.csr, params.user)
  if (id === null)
    throw new DroverError('order.kind', `the certificate request isn't one for the user ${params.user} alone`)
  const issue = { ...params, id, encodedCsr: Buffer.from(params.csr).toString('base64') }
  return { request: signingRequestOf(issue), rbac: rbacObjectsOf(issue) }
}

/**
 * Reads an object. Throws if its content differs from the wanted fields, because the step must not approve or
 * bind such an object.
 */
const find = async (host: HostReader, { path, name, fields }: WantedObject): Promise<FoundObject | null> => {
  const found = await readObject(host, `${path}/${name}`, ObjectSchema)
  if (found !== null && !hasFields(found, fields))
    throw new DroverError('step.tool', `${name} exists with other content; delete it from ${path}`)
  return found
}

const create = async (host: HostWriter, wanted: WantedObject): Promise<FoundObject | null> => {
  await changeObject(host, {
    method: 'POST',
    path: wanted.path,
    body: { ...wanted.header, ...wanted.fields },
  })
  return find(host, wanted)
}

/** Returns the base64 certificate once it is signed and all RBAC objects exist. */
const findCertificate = async (host: HostReader, { request, rbac }: Objects): Promise<string | undefined> => {
  const [signed, ...others] = await Promise.all([request, ...rbac].map((wanted) => find(host, wanted)))
  return others.includes(null) ? undefined : signed?.status?.certificate
}

const check: Step['check'] = async (host, { params }) => {
  const mismatch = await checkExpectedClaim(host, params)
  if (mismatch !== null) return mismatch
  return (await findCertificate(host, objectsOf(params))) === undefined
    ? { is: 'needed', message: 'it was requested' }
    : { is: 'satisfied', message: 'the certificate is signed' }
}

const apply: Step['apply'] = async (host, { params }) => {
  const { request, rbac } = objectsOf(params)
  const created = await create(host, request)
  if (created?.status?.conditions === undefined)
    await changeObject(host, {
      method: 'PUT',
      path: `${request.path}/${request.name}/approval`,
      body: { ...created, status: { conditions: [APPROVED_CONDITION] } },
    })
  const isSigned = async (): Promise<boolean> =>
    (await find(host, request))?.status?.certificate !== undefined
  if (!(await poll(host, SIGNER_POLLING, isSigned)))
    throw new DroverError('step.tool', `kube-controller-manager hasn't signed the request ${request.name}`)
  for (const wanted of rbac) await create(host, wanted)
  return null
}

const verify: Step['verify'] = async (host, { params }) => {
  const certificate = await findCertificate(host, objectsOf(params))
  if (certificate === undefined)
    throw new DroverError('step.tool', 'the certificate or its binding is missing')
  return { certificate: decode(certificate), ca: decode((await readAdminKubeconfig(host)).ca) }
}

/** The signing request stays, so that the step can be repeated. Kubernetes deletes it after an hour. */
export const kubeconfigIssueStep: Step = {
  check,
  apply,
  verify,
  undo: 'nothing-to-undo',
}
