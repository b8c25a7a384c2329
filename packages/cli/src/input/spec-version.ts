import { isScalar, parseDocument, type Scalar } from 'yaml'

/**
 * Reads both `k3s: {version: …}` and the short form. The failsafe schema keeps 1.40 from becoming 1.4. Old
 * Mac line ends and no-break spaces are replaced one for one, so that the node's range is valid in `text`.
 */
export const findVersionInSpec = (text: string): Scalar<string> | undefined => {
  const plain = text.replaceAll(/\r(?!\n)/g, '\n').replaceAll(/\p{Zs}/gu, ' ')
  const doc = parseDocument(plain, { schema: 'failsafe' })
  return [doc.get('k3s', true), doc.getIn(['k3s', 'version'], true)].find((node) => isScalar<string>(node))
}
