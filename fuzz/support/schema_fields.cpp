#include "schema_fields.h"

#include "wire/old_capnp.h"

#include <capnp/dynamic.h>
#include <capnp/message.h>

#include <algorithm>

#include "quorumor.capnp.h"

namespace quorumor::fuzz {
namespace {

using capnp::DynamicValue;

bool is_same_value(const DynamicValue::Reader& a, const DynamicValue::Reader& b);

bool is_same_list(capnp::DynamicList::Reader a, capnp::DynamicList::Reader b) {
  if (a.size() != b.size()) return false;
  for (unsigned i = 0; i < a.size(); ++i) {
    if (!is_same_value(a[i], b[i])) return false;
  }
  return true;
}

bool is_same_struct(capnp::DynamicStruct::Reader a, capnp::DynamicStruct::Reader b) {
  for (const auto field : a.getSchema().getNonUnionFields()) {
    if (!is_same_value(a.get(field), b.get(field))) return false;
  }
  const auto members = a.getSchema().getUnionFields();
  if (members.size() == 0) return true;
  const auto chosen = a.which().orDefault(members[0]);
  const DynamicValue::Reader value = a.get(chosen);
  if (chosen == b.which().orDefault(members[0])) return is_same_value(value, b.get(chosen));
  // A ping or an ack with empty notes is encoded as a plain one.
  return value.getType() == DynamicValue::DATA && value.as<capnp::Data>().size() == 0;
}

bool is_same_value(const DynamicValue::Reader& a, const DynamicValue::Reader& b) {
  switch (a.getType()) {
    case DynamicValue::VOID: return true;
    case DynamicValue::BOOL: return a.as<bool>() == b.as<bool>();
    case DynamicValue::UINT: return a.as<std::uint64_t>() == b.as<std::uint64_t>();
    case DynamicValue::DATA: return std::ranges::equal(a.as<capnp::Data>(), b.as<capnp::Data>());
    case DynamicValue::LIST: return is_same_list(a.as<capnp::DynamicList>(), b.as<capnp::DynamicList>());
    case DynamicValue::STRUCT: return is_same_struct(a.as<capnp::DynamicStruct>(), b.as<capnp::DynamicStruct>());
    default: return false;  // the schema has no other type
  }
}

kj::ArrayPtr<const capnp::word> segment_of(Bytes bytes) {
  return {reinterpret_cast<const capnp::word*>(bytes.data()), bytes.size() / sizeof(capnp::word)};
}

}  // namespace

bool has_same_fields(SchemaRoot root, Bytes input, Bytes encoded) {
  const capnp::StructSchema types[] = {capnp::Schema::from<schema::Message>(),
                                       capnp::Schema::from<schema::Introduction>(),
                                       capnp::Schema::from<schema::StreamMessage>()};
  const capnp::StructSchema type = types[static_cast<std::size_t>(root)];
  const auto one = segment_of(input), other = segment_of(encoded);
  capnp::SegmentArrayMessageReader a(kj::arrayPtr(&one, 1)), b(kj::arrayPtr(&other, 1));
  return is_same_struct(a.getRoot<capnp::DynamicStruct>(type), b.getRoot<capnp::DynamicStruct>(type));
}

}  // namespace quorumor::fuzz
