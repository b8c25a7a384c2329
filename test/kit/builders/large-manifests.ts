const HEAD = 'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a }\ndata:'

/** Returns `head`, as many pieces as fit into `size` characters, and `tail`. */
const fill = (size: number, [head, tail = '']: readonly string[], piece: (n: string) => string): string => {
  let text = head ?? ''
  for (let n = 0; ; n += 1) {
    const next = piece(String(n).padStart(5, '0'))
    if (text.length + next.length + tail.length > size) return text + tail
    text += next
  }
}

const CRD = `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: things.example.com
spec:
  versions:
  - name: v1
    schema:
      openAPIV3Schema:
        properties:
`

const property = (n: string): string =>
  `field${n}:
  description: |-
    What this field of a thing means, in a few words
    that take two lines.
  items:
    enum: [Always, Never]
    type: string
  type: array
`.replaceAll(/^(?=.)/gm, ' '.repeat(10))

const service = (n: string): string =>
  `---\napiVersion: v1\nkind: Service\nmetadata: { name: s${n} }\nspec: { type: LoadBalancer, ports: [{ port: 1${n.slice(1)} }] }\n`

const keys = (size: number, tail = ''): string => fill(size, [`${HEAD}\n`, tail], (n) => ` k${n}: v\n`)

/** Generators of valid manifests of about `size` characters, keyed by shape. */
export const LARGE_MANIFESTS: Readonly<Record<string, (size: number) => string>> = {
  'a large CRD': (size) => fill(size, [CRD], property),
  'many keys': keys,
  'many documents': (size) => fill(size, [''], service),
  'a long list': (size) => fill(size, [`${HEAD} [`, '1]\n'], () => '1,'),
  'deep lists': (size) => fill(size, [`${HEAD}\n`], () => `- ${'['.repeat(90)}${']'.repeat(90)}\n`),
  'a long scalar': (size) => fill(size, [`${HEAD}\n a: |\n`], (n) => `  line ${n}\n`),
}

/** Generators of invalid manifests of about `size` characters, keyed by defect. */
export const LARGE_BAD_MANIFESTS: Readonly<Record<string, (size: number) => string>> = {
  'a duplicate last key': (size) => keys(size, ' k00000: v\n'),
  'a syntax error at the end': (size) => keys(size, ' k: [\n'),
  'only open brackets': (size) => fill(size, [`${HEAD} `], () => '[[[[[[[['),
  'many large aliases': (size) =>
    fill(size, [`${HEAD}\n- &a [${'1,'.repeat(Math.floor(size / 10))}1]\n`], () => '- *a\n'),
}
