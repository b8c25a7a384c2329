import type { InspectionParams, InspectionReport } from '@drover/protocol/inspections'
import { LabelledNodeSchema, unmanagedLabelsOf } from '../../core/kubernetes/managed-labels.ts'
import type { HostReader } from '../../host/host.ts'
import { readObject } from '../../host/read/kube-objects.ts'

export const inspectNodeLabels = async (
  host: HostReader,
  { node: name }: InspectionParams<'node-labels'>,
): Promise<InspectionReport<'node-labels'>> => {
  const node = await readObject(host, `/api/v1/nodes/${name}`, LabelledNodeSchema)
  return node && unmanagedLabelsOf(node)
}
