import { isScalar, parseDocument, type Scalar } from 'yaml'

/** Reads both `k3s: {version: …}` and the short form. The failsafe schema keeps 1.40 from becoming 1.4. */
export const findVersionInSpec = (text: string): Scalar<string> | undefined => {
  const doc = parseDocument(text, { schema: 'failsafe' })
  return [doc.get('k3s', true), doc.getIn(['k3s', 'version'], true)].find((node) => isScalar<string>(node))
}
