/** Prints the public items of the package, one fact a line, for `tests/released/interfaces/typescript.txt`. */

import { resolve } from "node:path";
import { isParameterDeclaration } from "typescript/ast/is";
import { API, type Symbol as Item, type Signature, SignatureKind, SymbolFlags, type Type } from "typescript/sync";

const api = new API();
const configuration = resolve("tsconfig.json");
const project = api.createSnapshot({ openProjects: [configuration] }).getConfiguredProject(configuration);
const index = project?.checker.getSymbolOfSourceFile(resolve("src/index.ts"));
if (!project || !index) throw new Error("cannot read src/index.ts: run this in the package's folder");
const { checker } = project;

/** The members of a union, so that a further one is an addition. */
function alternatives(type: Type): string[] {
  return (type.isUnionType() ? type.getTypes() : [type]).map((member) => checker.typeToString(member));
}

/** Of an inline type of options, each option alone, so that a further one is an addition. */
function parameterTypes(type: Type): string[] {
  const options = checker.typeToString(type).startsWith("{") ? checker.getPropertiesOfType(type) : [];
  if (options.length === 0 || options.some((option) => !(option.flags & SymbolFlags.Optional))) return alternatives(type);
  return options.map((option) => `{ ${option.name}?: ${checker.typeToString(checker.getTypeOfSymbol(option))}; }`);
}

function* signatureFacts(path: string, signature: Signature): Generator<string> {
  yield `${path} returns ${checker.typeToString(signature.getReturnType())}`;
  for (const [position, parameter] of signature.getParameters().entries()) {
    const name = `parameter ${position + 1}`;
    yield* parameterTypes(checker.getTypeOfSymbol(parameter)).map((type) => `${path} ${name}: ${type}`);
    const declaration = parameter.valueDeclaration?.resolve(project);
    if (declaration && isParameterDeclaration(declaration) && !checker.isOptionalParameter(declaration)) {
      yield `${path} ! requires ${name}`;
    }
  }
}

function* valueFacts(path: string, item: Item): Generator<string> {
  const type = checker.getTypeOfSymbol(item);
  const signatures = checker.getSignaturesOfType(type, SignatureKind.Call);
  for (const signature of signatures) yield* signatureFacts(path, signature);
  if (signatures.length === 0) yield* alternatives(type).map((member) => `${path} is ${member}`);
}

/** Those that the package declares itself: inherited ones differ between releases of Node. */
function publicMembers(owner: Item, type: Type): Item[] {
  const isPublic = (member: Item) => !member.name.startsWith("#") && !isPrivate(member.valueDeclaration);
  return checker.getPropertiesOfType(type).filter((member) => member.getParent() === owner && isPublic(member));
}

function isPrivate(handle: Item["valueDeclaration"]): boolean {
  return /^(private|protected) /.test(handle?.resolve(project)?.getText() ?? "");
}

function* facts(name: string, item: Item): Generator<string> {
  if (item.flags & (SymbolFlags.Function | SymbolFlags.Variable)) return yield* valueFacts(name, item);
  const type = checker.getDeclaredTypeOfSymbol(item);
  if (item.flags & SymbolFlags.TypeAlias) return yield* alternatives(type).map((member) => `${name} is ${member}`);
  if (item.flags & SymbolFlags.Enum) {
    for (const member of item.getExports().values()) {
      const declaration = member.valueDeclaration?.resolve(project);
      yield `${name}.${member.name} = ${declaration && checker.getConstantValue(declaration)}`;
    }
    return;
  }

  const isClass = Boolean(item.flags & SymbolFlags.Class);
  yield `${name} ${isClass ? "class" : "interface"}`;
  if (type.isClassOrInterface()) {
    yield* checker.getBaseTypes(type).map((base) => `${name} extends ${checker.typeToString(base)}`);
  }
  for (const member of publicMembers(item, type)) {
    const memberName = checker.symbolToString(member);
    yield* valueFacts(`${name}.${memberName}`, member);
    // Applications write objects of an interface themselves, but do not implement its methods.
    const isRequired = member.flags & SymbolFlags.Property && !(member.flags & SymbolFlags.Optional);
    if (!isClass && isRequired && !checker.isReadonlySymbol(member)) yield `${name} ! requires ${memberName}`;
  }
  if (isClass) {
    const statics = checker.getTypeOfSymbol(item);
    for (const member of publicMembers(item, statics).filter((member) => member.name !== "prototype")) {
      yield* valueFacts(`static ${name}.${member.name}`, member);
    }
    for (const signature of checker.getSignaturesOfType(statics, SignatureKind.Construct)) {
      if (!isPrivate(signature.declaration)) yield* signatureFacts(`new ${name}`, signature);
    }
  }
}

for (const exported of checker.getExportsOfModule(index)) {
  const item = exported.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
  for (const fact of facts(exported.name, item)) console.log(fact);
}
api.close();
