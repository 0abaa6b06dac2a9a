// Encodes a few objects the way the Kubernetes API server stores them.

/** @typedef {string | number | Buffer} FieldValue */

/**
 * @param {string} namespace
 * @param {string} name
 * @param {number} replicas
 * @param {string} image
 */
export function deployment(namespace, name, replicas, image) {
  const selector = message([1, pair("app", name)]);
  const template = message([2, podSpec(name, image)]);
  const spec = message([1, replicas], [2, selector], [3, template]);
  return object("apps/v1", "Deployment", [1, metadata(namespace, name, name)], [2, spec]);
}

/**
 * @param {string} namespace
 * @param {string} name
 * @param {string} app
 * @param {string} image
 */
export function pod(namespace, name, app, image) {
  const status = message([1, "Running"]);
  return object(
    "v1",
    "Pod",
    [1, metadata(namespace, name, app)],
    [2, podSpec(app, image)],
    [3, status],
  );
}

/**
 * @param {string} namespace
 * @param {string} name
 * @param {string} password
 */
export function secret(namespace, name, password) {
  return object(
    "v1",
    "Secret",
    [1, metadata(namespace, name, name)],
    [2, pair("password", password)],
    [3, "Opaque"],
  );
}

/**
 * @param {string} namespace
 * @param {string} name
 * @param {string} operation is recorded in its managedFields
 */
export function configMap(namespace, name, operation) {
  const managedFields = message([17, pair("kubectl", operation)]);
  return object("v1", "ConfigMap", [
    1,
    Buffer.concat([metadata(namespace, name, name), managedFields]),
  ]);
}

/** @type {(namespace: string, name: string, app: string) => Buffer} */
const metadata = (namespace, name, app) =>
  message([1, name], [3, namespace], [11, pair("app", app)]);

/** @type {(name: string, image: string) => Buffer} */
const podSpec = (name, image) =>
  message([2, message([1, name], [2, image], [14, "IfNotPresent"])], [3, "Always"]);

/** @type {(key: string, value: string) => Buffer} */
const pair = (key, value) => message([1, key], [2, value]);

/**
 * @param {string} apiVersion
 * @param {string} kind
 * @param {[number, FieldValue][]} fields
 */
function object(apiVersion, kind, ...fields) {
  return Buffer.concat([
    Buffer.from("k8s\0"),
    message([1, pair(apiVersion, kind)], [2, message(...fields)]),
  ]);
}

/** @param {[number, FieldValue][]} fields */
function message(...fields) {
  return Buffer.concat(
    fields.flatMap(([number, value]) =>
      typeof value === "number"
        ? [varint(number << 3), varint(value)]
        : [varint((number << 3) | 2), varint(Buffer.byteLength(value)), Buffer.from(value)],
    ),
  );
}

/**
 * @param {number} value
 * @returns {Buffer}
 */
function varint(value) {
  return value < 0x80
    ? Buffer.of(value)
    : Buffer.concat([Buffer.of((value & 0x7f) | 0x80), varint(value >> 7)]);
}
